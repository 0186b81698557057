package io.walrus.cli.cluster;

import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import picocli.CommandLine;

/** {@code walrus metrics}. */
@CommandLine.Command(
        name = "metrics",
        description = "Print the cluster's state as JSON, as seen by the node at --addr.")
public final class MetricsCommand extends ServerCommand implements Runnable {

    @Override
    public void run() {
        ServerConnection connection = connect();
        root().writeLine(((Reply.Json) connection.call(new Command.Metrics())).text());
    }
}
