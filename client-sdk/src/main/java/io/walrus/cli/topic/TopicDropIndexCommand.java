package io.walrus.cli.topic;

import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.protocol.RecordCommand;
import picocli.CommandLine;
import picocli.CommandLine.Parameters;

/** {@code walrus topic drop-index TOPIC}. */
@CommandLine.Command(
        name = "drop-index",
        description = "Delete a topic's key index on all nodes. Later reads by key build it again.")
final class TopicDropIndexCommand extends ServerCommand implements Runnable {

    @Parameters(paramLabel = "TOPIC", description = "The topic.")
    private String topic = "";

    @Override
    public void run() {
        connect().call(new RecordCommand.DropKeyIndex(WalrusCommand.topic(commandLine(), topic)));
        root().note("OK");
    }
}
