package io.walrus.cli.cluster;

import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.output.FormatOption;
import io.walrus.cli.output.TextTable;
import io.walrus.protocol.Command;
import io.walrus.report.HealthReport;
import io.walrus.report.MetricsReport;
import io.walrus.report.ReportJson;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

/** {@code walrus cluster info}. */
@CommandLine.Command(
        name = "info",
        description = "Show a summary of the cluster, as seen by the node at --addr.")
final class ClusterInfoCommand extends ServerCommand implements Runnable {

    @Mixin private FormatOption output;

    @Override
    public void run() {
        ClusterCommand.showMetrics(this, output.format(), this::table);
    }

    private String table(MetricsReport cluster) {
        TextTable table =
                new TextTable()
                        .words("WHAT")
                        .words("VALUE")
                        .row("asked node", cluster.id())
                        .row("its role", cluster.state())
                        .row(
                                "metadata leader",
                                cluster.hasLeader() ? cluster.currentLeader() : "none")
                        .row("term", cluster.currentTerm())
                        .row("last log index", cluster.lastLogIndex())
                        .row("applied index", cluster.lastApplied().index())
                        .row("voters", cluster.voters())
                        .row("nodes", cluster.nodes().keySet());
        ReplicaView replicas = ReplicaView.of(cluster);
        if (replicas != null) {
            table.row("replicas wanted", replicas.factor());
            table.row("replicas", replicas.sentence());
        }
        List<String> kafka =
                cluster.nodes().values().stream()
                        .flatMap(node -> node.kafkaAddr().stream())
                        .toList();
        if (!kafka.isEmpty()) {
            table.row("kafka bootstrap", String.join(",", kafka));
        }
        ClusterHealth.verdictIn(connect().ask(new Command.Health()))
                .map(json -> ReportJson.read(json, HealthReport.class))
                .ifPresent(
                        verdict -> {
                            verdict.featureLevel()
                                    .map(ClusterUpgradeCommand::summary)
                                    .ifPresent(level -> table.row("feature level", level));
                            table.row("health", summary(verdict));
                        });
        return table.text();
    }

    private static String summary(HealthReport verdict) {
        return verdict.reasons().isEmpty()
                ? verdict.verdict()
                : verdict.verdict() + "; 'walrus cluster health' gives the reasons";
    }
}
