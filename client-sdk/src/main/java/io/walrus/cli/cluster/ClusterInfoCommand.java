package io.walrus.cli.cluster;

import io.walrus.cli.connection.ServerOptions;
import io.walrus.cli.output.OutputFormat;
import io.walrus.cli.output.TextTable;
import io.walrus.protocol.Command;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus cluster info}. */
@CommandLine.Command(
        name = "info",
        description = "Show a summary of the cluster, as seen by the node at --addr.",
        mixinStandardHelpOptions = true)
final class ClusterInfoCommand implements Runnable {

    @ParentCommand private ClusterCommand group;
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Option(
            names = {"-o", "--output", "--format"},
            paramLabel = "FORMAT",
            defaultValue = "table",
            description =
                    "Output format: table (default), or json for the full output of 'walrus metrics'.")
    private OutputFormat format;

    @Override
    public void run() {
        group.showMetrics(spec, server, format, this::table);
    }

    private String table(ClusterView cluster) {
        TextTable table =
                new TextTable()
                        .words("WHAT")
                        .words("VALUE")
                        .row("asked node", cluster.nodeId())
                        .row("its role", cluster.role())
                        .row("metadata leader", cluster.hasLeader() ? cluster.leader() : "none")
                        .row("term", cluster.term())
                        .row("last log index", cluster.lastIndex())
                        .row("applied index", cluster.appliedIndex())
                        .row("voters", cluster.voters())
                        .row("nodes", cluster.nodes().keySet());
        ReplicaView replicas = cluster.replicas();
        if (replicas != null) {
            table.row("replicas wanted", replicas.factor());
            table.row("replicas", replicas.sentence());
        }
        if (!cluster.kafkaAddresses().isEmpty()) {
            table.row("kafka bootstrap", String.join(",", cluster.kafkaAddresses()));
        }
        HealthVerdict.in(group.root().connect(spec.commandLine(), server).ask(new Command.Health()))
                .ifPresent(
                        verdict -> {
                            verdict.levels()
                                    .ifPresent(
                                            levels -> table.row("feature level", levels.summary()));
                            table.row("health", summary(verdict));
                        });
        return table.text();
    }

    private static String summary(HealthVerdict verdict) {
        return verdict.reasons().isEmpty()
                ? verdict.word()
                : verdict.word() + "; 'walrus cluster health' gives the reasons";
    }
}
