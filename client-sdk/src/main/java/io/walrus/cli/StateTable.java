package io.walrus.cli;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** The reply to STATE for a person: a line for each segment. */
final class StateTable {

    private static final String REPLICAS = "replicas";

    private StateTable() {}

    /**
     * Asks for the topic's state and shows it.
     *
     * @param withReplicas whether a table also says who has each segment
     */
    static void show(
            WalrusCommand root,
            ServerConnection connection,
            String topic,
            OutputFormat format,
            boolean withReplicas) {
        Reply.Json reply = (Reply.Json) connection.call(new Command.State(topic));
        if (format == OutputFormat.JSON) {
            root.writeLine(reply.text());
            return;
        }
        JsonObject state = parse(reply);
        TopicStates.addOpenEntries(connection, Map.of(topic, state));
        if (!withReplicas) {
            state.remove(REPLICAS);
        }
        root.writeLine(table(state));
    }

    /** The JSON object of a reply; anything else is reported as an error of the server. */
    static JsonObject parse(Reply.Json reply) {
        try {
            return new JsonObject(reply.text());
        } catch (DecodeException noObject) {
            throw new CliFailure(
                    ExitCode.REFUSED,
                    "the server's reply is not a JSON object; use -o json to see it");
        }
    }

    private static String table(JsonObject state) {
        JsonObject leaders = state.getJsonObject("segment_leaders", new JsonObject());
        JsonObject counts = state.getJsonObject("sealed_segments", new JsonObject());
        JsonObject states = state.getJsonObject("segment_states", new JsonObject());
        JsonArray missing = state.getJsonArray("missing_segments", new JsonArray());
        TextTable table =
                new TextTable()
                        .numbers("SEGMENT")
                        .words("STATE")
                        .numbers("LEADER")
                        .numbers("ENTRIES");
        if (state.containsKey(REPLICAS)) {
            table.words("REPLICAS").numbers("MISSING");
        }
        for (int segment : numbers(leaders, counts, state)) {
            String key = Integer.toString(segment);
            String known = counts.containsKey(key) ? "sealed" : "open";
            List<Object> row = new ArrayList<>();
            row.add(segment);
            row.add(missing.contains(segment) ? "missing" : states.getString(key, known));
            row.add(leaders.getValue(key));
            row.add(entries(state, counts, segment));
            addReplicas(row, state, key);
            table.row(row.toArray());
        }
        return table.text();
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
