package io.walrus.cli.topic;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.connection.TopicStates;
import io.walrus.cli.group.KafkaGroups;
import io.walrus.cli.output.OutputFormat;
import io.walrus.cli.output.TextTable;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.report.ReportJson;
import io.walrus.report.TopicState;
import io.walrus.report.Usage;
import io.walrus.text.ByteSize;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The reply to STATE for a person: a line for each segment. */
final class StateTable {

    private StateTable() {}

    /**
     * Asks for the topic's state and shows it.
     *
     * @param isDetailed whether to add the replicas and sizes of each segment to a table, and
     *     Kafka's groups
     */
    static void show(
            WalrusCommand root,
            ServerConnection connection,
            String topic,
            OutputFormat format,
            boolean isDetailed) {
        Reply.Json reply = (Reply.Json) connection.call(new Command.State(topic));
        if (format == OutputFormat.JSON && !reply.text().contains("\"partitions\"")) {
            root.writeLine(reply.text());
            return;
        }
        JsonObject json = ServerConnection.json(reply);
        var partitions = new TopicPartitions(topic, ReportJson.read(json, TopicState.class));
        Map<String, JsonObject> replies =
                partitions.isSeveral() ? partitions.replies(connection) : Map.of(topic, json);
        Map<String, TopicState> states = TopicStates.in(replies);
        Map<String, Usage> usage = isDetailed ? TopicStates.usage(connection, states) : Map.of();
        KafkaGroups kafka =
                isDetailed
                        ? KafkaGroups.of(connection, partitions, root::note)
                        : KafkaGroups.none();
        if (format == OutputFormat.JSON) {
            usage.forEach((name, sizes) -> replies.get(name).put("usage", ReportJson.write(sizes)));
            if (partitions.isSeveral()) {
                json.put("partition_states", new JsonArray(List.copyOf(replies.values())));
            }
            TopicStates.size(states.keySet(), usage)
                    .map(ReportJson::write)
                    .ifPresent(json::mergeIn);
            root.writeJson(kafka.isEmpty() ? json : json.put("kafka_groups", kafka.json()));
            return;
        }
        boolean hasReplicas = isDetailed && !partitions.state().replicas().isEmpty();
        root.writeLine(
                table(states, TopicStates.openEntries(connection, states), usage, hasReplicas)
                        + TiersText.sumOf(states.values())
                                .filter(tiers -> isDetailed)
                                .map(tiers -> "\n\n" + TiersText.summary(tiers))
                                .orElse("")
                        + (kafka.isEmpty() ? "" : "\n\n" + kafka.table()));
    }

    private static String table(
            Map<String, TopicState> states,
            Map<String, Long> open,
            Map<String, Usage> usage,
            boolean hasReplicas) {
        TextTable table =
                new TextTable()
                        .numbers("PARTITION")
                        .numbers("SEGMENT")
                        .words("STATE")
                        .numbers("LEADER")
                        .numbers("ENTRIES")
                        .words("REPLICAS")
                        .numbers("MISSING")
                        .numbers("SIZE")
                        .numbers("STORED")
                        .showOnlyIf(states.size() > 1, "PARTITION")
                        .showOnlyIf(hasReplicas, "REPLICAS", "MISSING")
                        .showOnlyIf(!usage.isEmpty(), "SIZE", "STORED");
        states.forEach(
                (name, state) -> {
                    for (int segment : numbers(state)) {
                        List<Object> row = new ArrayList<>(List.of(state.partition()));
                        addSegment(row, state, segment, open.get(name));
                        addReplicas(row, state, segment);
                        addSizes(row, usage.get(name), segment);
                        table.row(row.toArray());
                    }
                });
        return table.text();
    }

    private static void addSegment(
            List<Object> row, TopicState state, int segment, Long openEntries) {
        Long sealed = state.sealedSegments().get(segment);
        TopicState.Compacted rest = state.compactedSegments().get(segment);
        String known = sealed != null ? "sealed" : "open";
        String lost = state.givenUpSegments().contains(segment) ? "given-up" : "missing";
        String held =
                rest == null ? state.segmentStates().getOrDefault(segment, known) : "compacted";
        Object entries = segment == state.currentSegment() ? openEntries : sealed;
        int last = state.mergedSegments().getOrDefault(segment, segment);
        if (last > segment) {
            held = "merged";
            entries =
                    IntStream.rangeClosed(segment, last)
                            .mapToLong(part -> state.sealedSegments().getOrDefault(part, 0L))
                            .sum();
        }
        if (state.offloadedSegments().contains(segment)) {
            held = "offloaded";
        } else if (state.uploadedSegments().contains(segment)) {
            held = "uploaded";
        }
        row.add(last > segment ? segment + "-" + last : segment);
        row.add(state.missingSegments().contains(segment) ? lost : held);
        row.add(state.segmentLeaders().get(segment));
        row.add(rest == null ? entries : rest.records());
    }

    private static void addSizes(List<Object> row, Usage usage, int segment) {
        Usage.Size size = usage == null ? null : usage.segments().get(segment);
        row.add(size == null ? null : ByteSize.text(size.bytes()));
        row.add(size == null ? null : ByteSize.text(size.storedBytes()));
    }

    /** Who has the segment, and how many replicas it lacks; an earlier release does not say. */
    private static void addReplicas(List<Object> row, TopicState state, int segment) {
        String nodes =
                state.replicas().getOrDefault(segment, List.of()).stream()
                        .map(String::valueOf)
                        .collect(Collectors.joining(","));
        row.add(nodes.isEmpty() ? null : nodes);
        row.add(state.missingReplicas().getOrDefault(segment, 0));
    }

    /** Every segment that the reply mentions, unless it was merged into an earlier one. */
    private static TreeSet<Integer> numbers(TopicState state) {
        TreeSet<Integer> numbers = new TreeSet<>(state.segmentLeaders().keySet());
        if (state.compactedSegments().isEmpty()) {
            numbers.addAll(state.sealedSegments().keySet());
            numbers.add(state.currentSegment());
        }
        state.mergedSegments()
                .forEach((first, last) -> numbers.subSet(first, false, last, true).clear());
        return numbers;
    }
}
