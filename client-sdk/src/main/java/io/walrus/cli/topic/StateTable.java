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
import io.walrus.text.ByteSize;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** The reply to STATE for a person: a line for each segment. */
final class StateTable {

    static final String BYTES = "bytes";
    static final String STORED_BYTES = "stored_bytes";

    private static final String REPLICAS = "replicas";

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
        var partitions = new TopicPartitions(topic, ServerConnection.json(reply));
        Map<String, JsonObject> states = partitions.states(connection);
        if (isDetailed) {
            TopicStates.addUsage(connection, states);
        }
        KafkaGroups kafka =
                isDetailed
                        ? KafkaGroups.of(connection, partitions, root::note)
                        : KafkaGroups.none();
        if (format == OutputFormat.JSON) {
            JsonObject json = partitions.state();
            if (partitions.isSeveral()) {
                json.put("partition_states", new JsonArray(List.copyOf(states.values())));
            }
            for (String key : List.of(BYTES, STORED_BYTES)) {
                TopicStates.usage(states.values(), key).ifPresent(bytes -> json.put(key, bytes));
            }
            root.writeLine(
                    (kafka.isEmpty() ? json : json.put("kafka_groups", kafka.json())).encode());
            return;
        }
        TopicStates.addOpenEntries(connection, states);
        if (!isDetailed) {
            states.values().forEach(state -> state.remove(REPLICAS));
        }
        root.writeLine(
                table(List.copyOf(states.values()))
                        + (kafka.isEmpty() ? "" : "\n\n" + kafka.table()));
    }

    private static String table(List<JsonObject> partitions) {
        boolean isPartitioned = partitions.size() > 1;
        TextTable table = isPartitioned ? new TextTable().numbers("PARTITION") : new TextTable();
        table.numbers("SEGMENT").words("STATE").numbers("LEADER").numbers("ENTRIES");
        if (partitions.get(0).containsKey(REPLICAS)) {
            table.words("REPLICAS").numbers("MISSING");
        }
        boolean hasSizes = partitions.stream().anyMatch(one -> one.containsKey(TopicStates.USAGE));
        if (hasSizes) {
            table.numbers("SIZE").numbers("STORED");
        }
        for (int k = 0; k < partitions.size(); k++) {
            addRows(table, isPartitioned ? List.of(k) : List.of(), partitions.get(k), hasSizes);
        }
        return table.text();
    }

    private static void addRows(
            TextTable table, List<Object> firstCells, JsonObject state, boolean hasSizes) {
        JsonObject leaders = state.getJsonObject("segment_leaders", new JsonObject());
        JsonObject counts = state.getJsonObject("sealed_segments", new JsonObject());
        JsonObject states = state.getJsonObject("segment_states", new JsonObject());
        JsonObject compacted = TopicStates.compactedSegments(state);
        JsonArray missing = state.getJsonArray("missing_segments", new JsonArray());
        JsonArray givenUp = state.getJsonArray("given_up_segments", new JsonArray());

        for (int segment : numbers(leaders, counts, state)) {
            String key = Integer.toString(segment);
            if (!compacted.isEmpty() && !leaders.containsKey(key)) {
                // Compaction has merged it into an earlier segment.
                continue;
            }
            String known = counts.containsKey(key) ? "sealed" : "open";
            List<Object> row = new ArrayList<>(firstCells);
            row.add(segment);
            String lost = givenUp.contains(segment) ? "given-up" : "missing";
            JsonObject rest = compacted.getJsonObject(key);
            String held = rest == null ? states.getString(key, known) : "compacted";
            row.add(missing.contains(segment) ? lost : held);
            row.add(leaders.getValue(key));
            row.add(rest == null ? entries(state, counts, segment) : rest.getValue("records"));
            addReplicas(row, state, key);
            if (hasSizes) {
                addSizes(row, state, key);
            }
            table.row(row.toArray());
        }
    }

    private static void addSizes(List<Object> row, JsonObject state, String segment) {
        JsonObject size =
                state.getJsonObject(TopicStates.USAGE, new JsonObject())
                        .getJsonObject("segments", new JsonObject())
                        .getJsonObject(segment);
        for (String key : List.of(BYTES, STORED_BYTES)) {
            row.add(size == null ? null : ByteSize.text(size.getLong(key)));
        }
    }

    /** Who has the segment, and how many replicas it lacks; an earlier release does not say. */
    private static void addReplicas(List<Object> row, JsonObject state, String segment) {
        JsonObject replicas = state.getJsonObject(REPLICAS);
        if (replicas != null) {
            String nodes =
                    replicas.getJsonArray(segment, new JsonArray()).stream()
                            .map(String::valueOf)
                            .collect(Collectors.joining(","));
            row.add(nodes.isEmpty() ? null : nodes);
            row.add(
                    state.getJsonObject("missing_replicas", new JsonObject())
                            .getInteger(segment, 0));
        }
    }

    private static Object entries(JsonObject state, JsonObject counts, int segment) {
        Integer open = state.getInteger("current_segment");
        return open != null && open == segment
                ? state.getValue("open_segment_entries")
                : counts.getValue(Integer.toString(segment));
    }

    /** Every segment that the reply mentions, in order: "10" after "9". */
    private static TreeSet<Integer> numbers(
            JsonObject leaders, JsonObject counts, JsonObject state) {
        TreeSet<Integer> numbers = new TreeSet<>();
        leaders.fieldNames().forEach(key -> numbers.add(Integer.parseInt(key)));
        counts.fieldNames().forEach(key -> numbers.add(Integer.parseInt(key)));
        if (state.getInteger("current_segment") != null) {
            numbers.add(state.getInteger("current_segment"));
        }
        return numbers;
    }
}
