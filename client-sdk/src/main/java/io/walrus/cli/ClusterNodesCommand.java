package io.walrus.cli;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus cluster nodes}. */
@CommandLine.Command(
        name = "nodes",
        description =
                "List the nodes with their addresses, roles and metadata replication progress.",
        mixinStandardHelpOptions = true)
final class ClusterNodesCommand implements Runnable {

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
        group.showMetrics(spec, server, format, ClusterNodesCommand::table);
    }

    private static String table(ClusterView cluster) {
        TextTable table =
                new TextTable()
                        .numbers("NODE")
                        .words("ROLE")
                        .words("CLIENTS")
                        .words("RAFT")
                        .numbers("REPLICATED");
        boolean hasKafka = !cluster.kafkaAddresses().isEmpty();
        if (hasKafka) {
            table.words("KAFKA");
        }
        cluster.nodes()
                .forEach(
                        (id, node) -> {
                            List<Object> row =
                                    new ArrayList<>(
                                            Arrays.asList(
                                                    id,
                                                    cluster.roleOf(id, role(cluster, id)),
                                                    node.clientAddress(),
                                                    node.raftAddress(),
                                                    cluster.replicated().get(id)));
                            if (hasKafka) {
                                row.add(node.kafkaAddress());
                            }
                            table.row(row.toArray());
                        });
        return table.text();
    }

    private static String role(ClusterView cluster, Integer id) {
        if (id.equals(cluster.leader())) {
            return "leader";
        }
        return cluster.voters().contains(id) ? "voter" : "not voting";
    }
}
