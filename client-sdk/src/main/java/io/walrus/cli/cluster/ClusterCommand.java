package io.walrus.cli.cluster;

import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.Subcommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.output.OutputFormat;
import io.walrus.cli.retention.ClusterRetentionCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.report.MetricsReport;
import java.util.function.Function;
import picocli.CommandLine;

/** {@code walrus cluster …}: how the cluster stands. */
@CommandLine.Command(
        name = "cluster",
        description =
                "Inspect the cluster, set its defaults, scrub or upgrade it, and give up lost data.",
        subcommands = {
            ClusterInfoCommand.class,
            ClusterHealthCommand.class,
            ClusterNodesCommand.class,
            ClusterLeasesCommand.class,
            ClusterReplicasCommand.class,
            ClusterRetentionCommand.class,
            ClusterScrubCommand.class,
            ClusterUpgradeCommand.class,
            ClusterAcceptLossCommand.class
        })
public final class ClusterCommand extends Subcommand.Parent {

    /** Shows METRICS as it came, or as a table. */
    static void showMetrics(
            ServerCommand command, OutputFormat format, Function<MetricsReport, String> table) {
        var metrics = (Reply.Json) command.connect().call(new Command.Metrics());
        String text =
                format == OutputFormat.JSON
                        ? metrics.text()
                        : table.apply(ServerConnection.report(metrics, MetricsReport.class));
        command.root().writeLine(text);
    }

    /** A node's role, and whether it is being emptied. */
    static String roleOf(MetricsReport cluster, int node, String role) {
        return cluster.draining().contains(node) ? role + ", draining" : role;
    }
}
