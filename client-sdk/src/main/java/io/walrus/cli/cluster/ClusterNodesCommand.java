package io.walrus.cli.cluster;

import io.walrus.cli.connection.ServerOptions;
import io.walrus.cli.output.OutputFormat;
import io.walrus.cli.output.TextTable;
import io.walrus.text.ByteSize;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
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
                "List the nodes with their addresses, roles, zones, disk usage and metadata replication progress.",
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
        // Optional columns come last, so that the others keep their positions for scripts.
        Map<String, Function<ClusterView.Node, Optional<Object>>> optional = new LinkedHashMap<>();
        optional.put("KAFKA", node -> Optional.ofNullable(node.kafkaAddress()));
        optional.put("ZONE", node -> Optional.ofNullable(node.zone()));
        optional.put("LEADS", node -> Optional.ofNullable(node.partitionsLed()));
        optional.put("STORED", node -> Optional.ofNullable(node.storedBytes()).map(ByteSize::text));
        optional.put("FREE", node -> Optional.ofNullable(node.freeBytes()).map(ByteSize::text));
        optional.put(
                "RAFT TLS",
                node -> Optional.ofNullable(node.raftTls()).map(isOn -> isOn ? "yes" : "no"));
        optional.put(
                "UNCOMPRESSED",
                node ->
                        Optional.ofNullable(node.logicalBytes())
                                .filter(bytes -> !bytes.equals(node.storedBytes()))
                                .map(ByteSize::text));
        optional.values()
                .removeIf(
                        column ->
                                cluster.nodes().values().stream()
                                        .map(column)
                                        .allMatch(Optional::isEmpty));
        optional.keySet().forEach(table::words);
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
                            optional.values()
                                    .forEach(column -> row.add(column.apply(node).orElse(null)));
                            table.row(row.toArray());
                        });
        return table.text();
    }

    private static String role(ClusterView cluster, Integer id) {
        if (id.equals(cluster.leader())) {
            return "leader";
        }
        return cluster.voters().contains(id) ? "voter" : "learner";
    }
}
