package io.walrus.cli.topic;

import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.ServerOptions;
import io.walrus.cli.output.FormatOption;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus topic describe TOPIC}. */
@CommandLine.Command(
        name = "describe",
        description =
                "Show a topic's segments with their leaders, entry counts and sizes, and the lag of its Kafka consumer groups.",
        mixinStandardHelpOptions = true)
final class TopicDescribeCommand implements Runnable {

    @ParentCommand private TopicCommand group;
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Parameters(
            paramLabel = "TOPIC",
            description = "The name of the topic, or one of its partitions, as in orders@2.")
    private String topic;

    @Mixin private FormatOption output;

    @Override
    public void run() {
        String name = WalrusCommand.topicOrPartition(spec.commandLine(), topic);
        ServerConnection connection = group.root().connect(spec.commandLine(), server);
        StateTable.show(group.root(), connection, name, output.format(), true);
    }
}
