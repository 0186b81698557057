package io.walrus.cli.topic;

import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.ServerOptions;
import io.walrus.cli.output.OutputFormat;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus state TOPIC}. */
@CommandLine.Command(
        name = "state",
        description = "Print a topic's segments and their leaders, as JSON by default.",
        mixinStandardHelpOptions = true)
public final class StateCommand implements Runnable {

    @ParentCommand private WalrusCommand root;
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Parameters(
            paramLabel = "TOPIC",
            description = "The name of the topic, or one of its partitions, as in orders@2.")
    private String topic;

    @Option(
            names = {"-o", "--output", "--format"},
            paramLabel = "FORMAT",
            defaultValue = "json",
            description = "Output format: json (default) or table.")
    private OutputFormat format;

    @Override
    public void run() {
        String name = WalrusCommand.topicOrPartition(spec.commandLine(), topic);
        ServerConnection connection = root.connect(spec.commandLine(), server);
        StateTable.show(root, connection, name, format, false);
    }
}
