package io.walrus.cli.cluster;

import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.ServerOptions;
import io.walrus.cli.output.OutputFormat;
import io.walrus.cli.retention.ClusterRetentionCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.report.MetricsReport;
import io.walrus.report.ReportJson;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus cluster …}: how the cluster stands. */
@CommandLine.Command(
        name = "cluster",
        description = "Inspect the cluster, set its defaults, upgrade it, and give up lost data.",
        mixinStandardHelpOptions = true,
        subcommands = {
            ClusterInfoCommand.class,
            ClusterHealthCommand.class,
            ClusterNodesCommand.class,
            ClusterLeasesCommand.class,
            ClusterReplicasCommand.class,
            ClusterRetentionCommand.class,
            ClusterUpgradeCommand.class,
            ClusterAcceptLossCommand.class
        })
public final class ClusterCommand implements Runnable {

    @ParentCommand private WalrusCommand root;
    @Spec private CommandSpec spec;

    WalrusCommand root() {
        return root;
    }

    /** Shows METRICS as it came, or as a table. */
    void showMetrics(
            CommandSpec command,
            ServerOptions server,
            OutputFormat format,
            Function<MetricsReport, String> table) {
        var metrics =
                (Reply.Json)
                        root.connect(command.commandLine(), server).call(new Command.Metrics());
        root.writeLine(
                format == OutputFormat.JSON
                        ? metrics.text()
                        : table.apply(
                                ReportJson.read(
                                        ServerConnection.json(metrics), MetricsReport.class)));
    }

    /** A node's role, and whether it is being emptied. */
    static String roleOf(MetricsReport cluster, int node, String role) {
        return cluster.draining().contains(node) ? role + ", draining" : role;
    }

    @Override
    public void run() {
        throw WalrusCommand.subcommandMissing(spec);
    }
}
