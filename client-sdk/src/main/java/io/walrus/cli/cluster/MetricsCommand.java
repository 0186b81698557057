package io.walrus.cli.cluster;

import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.ServerOptions;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus metrics}. */
@CommandLine.Command(
        name = "metrics",
        description = "Print the cluster's state as JSON, as seen by the node at --addr.",
        mixinStandardHelpOptions = true)
public final class MetricsCommand implements Runnable {

    @ParentCommand private WalrusCommand root;
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Override
    public void run() {
        ServerConnection connection = root.connect(spec.commandLine(), server);
        root.writeLine(((Reply.Json) connection.call(new Command.Metrics())).text());
    }
}
