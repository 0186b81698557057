package io.walrus.node.command.store;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.cli.command.Subcommand;
import io.walrus.cli.output.FormatOption;
import io.walrus.cli.output.OutputFormat;
import io.walrus.cli.output.TextTable;
import io.walrus.node.command.store.StoreContents.Cluster;
import io.walrus.node.command.store.StoreContents.History;
import io.walrus.node.storage.remote.PartitionCatalog;
import io.walrus.text.ByteSize;
import io.walrus.text.JsonText;
import java.time.Instant;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code walrus store list LOCATION}: shows what an object store holds. */
@CommandLine.Command(
        name = "list",
        description = "List the clusters and topics in an object store. This needs no cluster.")
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
final class StoreListCommand extends Subcommand implements Runnable {
    @Mixin private FormatOption output;

    @Parameters(paramLabel = "LOCATION", description = StoreAccess.LOCATION)
    private String location;

    @Override
    public void run() {
        List<Cluster> clusters =
                StoreAccess.read(location, root().streams(), StoreContents::read).clusters();
        if (output.format() == OutputFormat.JSON) {
            root().writeLine(
                            JsonText.encode(
                                    new JsonArray(
                                            clusters.stream()
                                                    .map(StoreListCommand::clusterJson)
                                                    .toList())));
            return;
        }
        TextTable table =
                new TextTable()
                        .words("CLUSTER")
                        .words("TOPIC")
                        .numbers("PARTITIONS")
                        .numbers("OFFSETS")
                        .numbers("SIZE")
                        .numbers("GAPS")
                        .words("NEWEST");
        for (Cluster cluster : clusters) {
            for (History topic : cluster.topics()) {
                table.row(
                        cluster.name(),
                        topic.name(),
                        topic.partitionCount(),
                        topic.offsets(),
                        ByteSize.text(topic.bytes()),
                        topic.gaps().size() + topic.warnings().size(),
                        topic.newestAppend().map(Instant::toString).orElse("-"));
            }
        }
        root().writeLine(table.text());
        clusters.forEach(this::explain);
    }

    private void explain(Cluster cluster) {
        cluster.topics().forEach(topic -> topic.warnings().forEach(root()::note));
        cluster.warning().ifPresent(root()::note);
        for (String key : cluster.unreadable()) {
            root().note("The catalog " + key + " is damaged, or was written by a newer release.");
        }
        if (cluster.topics().isEmpty() && cluster.unreadable().isEmpty()) {
            root().note(
                            "The cluster %s has no catalogs. It has no tiered topics, or needs 'walrus cluster upgrade'."
                                    .formatted(cluster.name()));
        }
        List<String> former = formerNamesOf(cluster);
        if (!former.isEmpty()) {
            root().note(
                            "The cluster %s was recovered or copied from %s."
                                    .formatted(cluster.name(), former.get(former.size() - 1)));
        }
    }

    private static List<String> formerNamesOf(Cluster cluster) {
        return cluster.topics().isEmpty()
                ? List.of()
                : cluster.topics().get(0).newest().formerOwners();
    }

    private static JsonObject clusterJson(Cluster cluster) {
        return new JsonObject()
                .put("cluster", cluster.name())
                .put("former_names", formerNamesOf(cluster))
                .put("topics", cluster.topics().stream().map(StoreListCommand::topicJson).toList())
                .put("unreadable_catalogs", cluster.unreadable())
                .put("prefixes_without_catalog", cluster.uncataloged());
    }

    private static JsonObject topicJson(History topic) {
        var ranges = new JsonArray();
        for (PartitionCatalog one : topic.partitions().values()) {
            ranges.add(
                    new JsonObject()
                            .put("partition", one.partition())
                            .put("start_offset", one.start().offset())
                            .put("end_offset", one.endOffset()));
        }
        return new JsonObject()
                .put("topic", topic.name())
                .put("cluster_id", topic.newest().clusterId())
                .put("partitions", topic.partitionCount())
                .put("offsets", topic.offsets())
                .put("bytes", topic.bytes())
                .put("newest", topic.newestAppend().map(Instant::toString).orElse(null))
                .put("retention", topic.newest().topic().retention().word())
                .put("settings", topic.newest().topic().settings())
                .put("ranges", ranges)
                .put("gaps", topic.gaps())
                .put("warnings", topic.warnings());
    }
}
