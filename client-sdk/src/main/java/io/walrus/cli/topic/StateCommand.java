package io.walrus.cli.topic;

import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.output.OutputFormat;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code walrus state TOPIC}. */
@CommandLine.Command(
        name = "state",
        description = "Print a topic's segments and their leaders, as JSON by default.")
public final class StateCommand extends ServerCommand implements Runnable {

    @Parameters(paramLabel = "TOPIC", description = TOPIC_OR_PARTITION)
    private String topic;

    @Option(
            names = {"-o", "--output", "--format"},
            paramLabel = "FORMAT",
            defaultValue = "json",
            description = "Output format: json (default) or table.")
    private OutputFormat format;

    @Override
    public void run() {
        String name = WalrusCommand.topicOrPartition(commandLine(), topic);
        ServerConnection connection = connect();
        StateTable.show(root(), connection, name, format, false);
    }
}
