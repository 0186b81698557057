package io.walrus.cli.cluster;

import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.output.FormatOption;
import io.walrus.cli.output.TextTable;
import io.walrus.report.MetricsReport;
import io.walrus.report.MetricsReport.NodeUsage;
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

/** {@code walrus cluster nodes}. */
@CommandLine.Command(
        name = "nodes",
        description =
                "List the nodes with their addresses, roles, zones, disk usage and metadata replication progress.")
final class ClusterNodesCommand extends ServerCommand implements Runnable {

    @Mixin private FormatOption output;

    @Override
    public void run() {
        ClusterCommand.showMetrics(this, output.format(), ClusterNodesCommand::table);
    }

    private static String table(MetricsReport cluster) {
        TextTable table =
                new TextTable()
                        .numbers("NODE")
                        .words("ROLE")
                        .words("CLIENTS")
                        .words("RAFT")
                        .numbers("REPLICATED");
        // Optional columns come last, so that the others keep their positions for scripts.
        Map<String, Function<Integer, Optional<?>>> optional = new LinkedHashMap<>();
        Map<Integer, MetricsReport.Member> nodes = cluster.nodes();
        Function<Integer, Optional<NodeUsage>> usage =
                id -> Optional.ofNullable(cluster.nodeUsage().get(id));
        optional.put("KAFKA", id -> nodes.get(id).kafkaAddr());
        optional.put("ZONE", id -> nodes.get(id).zone());
        optional.put("LEADS", id -> usage.apply(id).map(NodeUsage::partitionsLed));
        optional.put(
                "STORED",
                id -> usage.apply(id).flatMap(NodeUsage::storedBytes).map(ByteSize::text));
        optional.put(
                "FREE", id -> usage.apply(id).flatMap(NodeUsage::freeBytes).map(ByteSize::text));
        optional.put("RAFT TLS", id -> nodes.get(id).raftTls().map(isOn -> isOn ? "yes" : "no"));
        optional.put(
                "UNCOMPRESSED",
                id ->
                        usage.apply(id)
                                .filter(node -> !node.logicalBytes().equals(node.storedBytes()))
                                .flatMap(NodeUsage::logicalBytes)
                                .map(ByteSize::text));
        optional.values()
                .removeIf(
                        column -> nodes.keySet().stream().map(column).allMatch(Optional::isEmpty));
        optional.keySet().forEach(table::words);
        for (int id : nodes.keySet()) {
            MetricsReport.LogIndex replicated = cluster.replication().get(id);
            List<Object> row =
                    new ArrayList<>(
                            Arrays.asList(
                                    id,
                                    ClusterCommand.roleOf(cluster, id, role(cluster, id)),
                                    TextTable.unknownIfEmpty(nodes.get(id).clientAddr()),
                                    TextTable.unknownIfEmpty(nodes.get(id).addr()),
                                    replicated == null ? null : replicated.index()));
            optional.values().forEach(column -> row.add(column.apply(id).orElse(null)));
            table.row(row.toArray());
        }
        return table.text();
    }

    private static String role(MetricsReport cluster, Integer id) {
        if (id.equals(cluster.currentLeader())) {
            return "leader";
        }
        return cluster.voters().contains(id) ? "voter" : "learner";
    }
}
