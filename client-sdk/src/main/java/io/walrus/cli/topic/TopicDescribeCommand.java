package io.walrus.cli.topic;

import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.output.FormatOption;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code walrus topic describe TOPIC}. */
@CommandLine.Command(
        name = "describe",
        description =
                "Show a topic's segments with their leaders, entry counts and sizes, and the lag of its Kafka consumer groups.")
final class TopicDescribeCommand extends ServerCommand implements Runnable {

    @Parameters(paramLabel = "TOPIC", description = TOPIC_OR_PARTITION)
    private String topic;

    @Mixin private FormatOption output;

    @Override
    public void run() {
        String name = WalrusCommand.topicOrPartition(commandLine(), topic);
        ServerConnection connection = connect();
        StateTable.show(root(), connection, name, output.format(), true);
    }
}
