package io.walrus.cli.topic;

import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.protocol.Command;
import picocli.CommandLine;
import picocli.CommandLine.Parameters;

/** {@code walrus topic roll TOPIC}. */
@CommandLine.Command(
        name = "roll",
        description =
                "Seal the open segment of each of a topic's partitions, and open a new one on the next leader.")
final class TopicRollCommand extends ServerCommand implements Runnable {

    @Parameters(paramLabel = "TOPIC", description = TOPIC_OR_PARTITION)
    private String topic;

    @Override
    public void run() {
        var roll = new Command.Roll(WalrusCommand.topicOrPartition(commandLine(), topic));
        connect().call(roll);
        root().note("OK");
    }
}
