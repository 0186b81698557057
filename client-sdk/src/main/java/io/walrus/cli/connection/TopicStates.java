package io.walrus.cli.connection;

import io.vertx.core.Future;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.ExitCode;
import io.walrus.client.OffsetRange;
import io.walrus.client.Place;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.ReadableEntries;
import io.walrus.protocol.Reply;
import io.walrus.protocol.UsageCommand;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** The STATE of many topics, asked for many at once. */
public final class TopicStates {

    /** The topic in which nodes store the commits. TOPICS does not list it. */
    public static final String OFFSETS_TOPIC = "__group.0.kafka-offsets";

    /** The internal topic of the transaction coordinators. */
    public static final String TRANSACTIONS_TOPIC = "__group.0.transactions";

    /** The key under which {@link #addUsage} puts the sizes. */
    public static final String USAGE = "usage";

    private static final String CURSORS_TOPIC = "__group.0.cursors";
    private static final int PIPELINED_MAX = 64;
    private static final String OPEN_ENTRIES = "open_segment_entries";

    private static final String COUNTED_ENTRIES = "counted_entries";

    private TopicStates() {}

    /** The names of all topics, in the server's order. */
    public static List<String> names(ServerConnection connection) {
        return names((Reply.Json) connection.call(new Command.Topics()));
    }

    /** The names in a reply to TOPICS. */
    public static List<String> names(Reply.Json reply) {
        List<String> names = new ArrayList<>();
        try {
            for (Object name : new JsonArray(reply.text())) {
                names.add(String.valueOf(name));
            }
        } catch (DecodeException noArray) {
            throw new CliFailure(
                    ExitCode.REFUSED,
                    "the server's reply is not a JSON array; use -o json to see it");
        }
        return names;
    }

    /** The states in the order of the names, less the topics that do not exist any more. */
    public static Map<String, JsonObject> of(ServerConnection connection, List<String> names) {
        Map<String, JsonObject> states = new LinkedHashMap<>();
        pipelined(
                names,
                name -> connection.client().send(new Command.State(name)),
                (name, reply) -> {
                    if (reply instanceof Reply.Json json) {
                        states.put(name, ServerConnection.json(json));
                    } else if (reply instanceof Reply.Err err && err.code() != ErrorCode.NO_TOPIC) {
                        throw ServerConnection.refused(err);
                    }
                });
        return states;
    }

    /** The partitions of each topic that still exists, with their states. */
    public static Map<String, Map<String, JsonObject>> byTopic(
            ServerConnection connection, List<String> names) {
        Map<String, Map<String, JsonObject>> topics = new LinkedHashMap<>();
        of(connection, names)
                .forEach(
                        (name, state) -> {
                            var partitions = new TopicPartitions(name, state);
                            Map<String, JsonObject> states =
                                    partitions.isSeveral()
                                            ? of(connection, partitions.names())
                                            : Map.of(name, state);
                            if (!states.isEmpty()) {
                                topics.put(name, states);
                            }
                        });
        return topics;
    }

    /** The states of the partitions of all those topics, by the names of the partitions. */
    public static Map<String, JsonObject> flatten(Map<String, Map<String, JsonObject>> topics) {
        Map<String, JsonObject> all = new LinkedHashMap<>();
        topics.values().forEach(all::putAll);
        return all;
    }

    /** The partitions that hold commits or transactions, if they exist and may be seen. */
    public static Map<String, JsonObject> hidden(ServerConnection connection) {
        var all = new LinkedHashMap<>(hidden(connection, OFFSETS_TOPIC));
        all.putAll(hidden(connection, TRANSACTIONS_TOPIC));
        all.putAll(hidden(connection, CURSORS_TOPIC));
        return all;
    }

    private static Map<String, JsonObject> hidden(ServerConnection connection, String topic) {
        if (connection.ask(new Command.State(topic)) instanceof Reply.Json json) {
            var partitions = new TopicPartitions(topic, ServerConnection.json(json));
            return partitions.supportsRecords() ? partitions.states(connection) : Map.of();
        }
        return Map.of();
    }

    /** The topic offsets of those partitions whose leader reports them. */
    public static Map<String, OffsetRange> offsets(
            ServerConnection connection, List<String> names) {
        Map<String, OffsetRange> ranges = new HashMap<>();
        pipelined(
                names,
                name -> connection.client().offsets(name).otherwise((OffsetRange) null),
                (name, range) -> {
                    if (range != null) {
                        ranges.put(name, range);
                    }
                });
        return ranges;
    }

    /** Asks about many topics at once, and returns the answers in the order of the names. */
    public static <N, T> void pipelined(
            List<N> names, Function<N, Future<T>> ask, BiConsumer<N, T> answered) {
        for (int from = 0; from < names.size(); from += PIPELINED_MAX) {
            List<N> some = names.subList(from, Math.min(names.size(), from + PIPELINED_MAX));
            List<Future<T>> answers = some.stream().map(ask).toList();
            for (int i = 0; i < some.size(); i++) {
                answered.accept(some.get(i), ServerConnection.await(answers.get(i)));
            }
        }
    }

    /**
     * Puts {@code open_segment_entries} where it is missing: the node that was asked does not lead
     * that segment then, and the topic's end tells. Stays missing if the server cannot say.
     */
    public static void addOpenEntries(ServerConnection connection, Map<String, JsonObject> states) {
        List<String> unknown =
                states.keySet().stream()
                        .filter(name -> !states.get(name).containsKey(OPEN_ENTRIES))
                        .toList();
        pipelined(
                unknown,
                name -> connection.client().end(name).otherwise((Place) null),
                (name, end) -> {
                    JsonObject state = states.get(name);
                    if (end != null
                            && Integer.valueOf(end.segment())
                                    .equals(state.getInteger("current_segment"))) {
                        state.put(OPEN_ENTRIES, end.offset());
                    }
                });
    }

    /** Asks for everything that {@link #entries} needs besides the STATE. */
    public static void addEntries(ServerConnection connection, Map<String, JsonObject> states) {
        addOpenEntries(connection, states);
        pipelined(
                states.entrySet().stream()
                        .filter(
                                one ->
                                        hasHoles(one.getValue())
                                                && one.getValue().containsKey(OPEN_ENTRIES))
                        .toList(),
                one -> count(connection, one.getKey(), one.getValue()),
                (one, count) -> one.getValue().put(COUNTED_ENTRIES, count.entries()));
    }

    private static Future<EntryCount> count(
            ServerConnection connection, String name, JsonObject state) {
        return EntryCount.of(connection.client(), name, state, readable(state, end(state)), 0);
    }

    private static Place end(JsonObject state) {
        return new Place(state.getInteger("current_segment", 1), state.getLong(OPEN_ENTRIES, 0L));
    }

    /** Puts the reply to USAGE into the state of each partition whose node knows that request. */
    public static void addUsage(ServerConnection connection, Map<String, JsonObject> states) {
        pipelined(
                states.keySet().stream()
                        .filter(name -> states.get(name).containsKey("compression"))
                        .toList(),
                name -> connection.client().send(new UsageCommand(name)).otherwiseEmpty(),
                (name, reply) -> {
                    if (reply instanceof Reply.Json json) {
                        states.get(name).put(USAGE, ServerConnection.json(json));
                    }
                });
    }

    /** The sum of one key of USAGE over some partitions; empty unless it is known for all. */
    public static OptionalLong usage(Collection<JsonObject> states, String key) {
        List<JsonObject> sizes =
                states.stream().map(state -> state.getJsonObject(USAGE, new JsonObject())).toList();
        return sizes.stream().allMatch(size -> size.getBoolean("complete", false))
                ? OptionalLong.of(sizes.stream().mapToLong(size -> size.getLong(key)).sum())
                : OptionalLong.empty();
    }

    /** How many entries some partitions have; with a plus if an open segment's are not known. */
    public static String entries(Collection<JsonObject> states) {
        long entries = 0;
        for (JsonObject state : states) {
            entries += state.getLong(COUNTED_ENTRIES, readable(state, end(state)).count());
        }
        return entries
                + (states.stream().allMatch(state -> state.containsKey(OPEN_ENTRIES)) ? "" : "+");
    }

    /** The place of the oldest entry that can be read, which is inside a segment after a trim. */
    public static Place start(JsonObject state) {
        JsonObject start = state.getJsonObject("start_place");
        return start == null
                ? new Place(state.getInteger("first_segment", 1), 0)
                : new Place(start.getInteger("segment"), start.getLong("offset"));
    }

    /**
     * The entries in the sealed segments and before a place in the open one. A segment that is
     * still sealing counts as empty.
     */
    public static ReadableEntries readable(JsonObject state, Place end) {
        Place start = start(state);
        JsonObject counts = state.getJsonObject("sealed_segments", new JsonObject());
        JsonArray givenUp = state.getJsonArray("given_up_segments", new JsonArray());
        int last = Math.max(end.segment(), state.getInteger("current_segment", 1));
        var segments = new ArrayList<ReadableEntries.Segment>();
        var numbers = new TreeSet<>(List.of(end.segment(), last));
        counts.fieldNames().forEach(number -> numbers.add(Integer.valueOf(number)));
        for (int number : numbers.tailSet(start.segment())) {
            long count =
                    counts.getLong(
                            Integer.toString(number), number == end.segment() ? end.offset() : 0);
            segments.add(
                    new ReadableEntries.Segment(
                            number,
                            number == start.segment() ? start.offset() : 0,
                            count,
                            givenUp.contains(number)));
        }
        return new ReadableEntries(state.getLong("start_offset", 0L), segments)
                .withCompacted(compacted(state, givenUp));
    }

    /** Whether a partition has had transactions, so that not every offset holds an entry. */
    public static boolean hasMarkers(JsonObject state) {
        return state.getBoolean("has_markers", false);
    }

    /** Whether transactions or compaction have left offsets without an entry. */
    public static boolean hasHoles(JsonObject state) {
        return hasMarkers(state) || !compactedSegments(state).isEmpty();
    }

    /** Returns what compaction has left of each segment that it rewrote, by segment number. */
    public static JsonObject compactedSegments(JsonObject state) {
        return state.getJsonObject("compacted_segments", JsonObject.of());
    }

    private static List<ReadableEntries.Compacted> compacted(JsonObject state, JsonArray givenUp) {
        JsonObject all = compactedSegments(state);
        return all.fieldNames().stream()
                .filter(number -> !givenUp.contains(Integer.valueOf(number)))
                .map(all::getJsonObject)
                .map(
                        one ->
                                new ReadableEntries.Compacted(
                                        one.getLong("start_offset"),
                                        one.getLong("end_offset"),
                                        one.getLong("records")))
                .toList();
    }

    /** How many replicas the segments of a topic lack together. */
    public static long missingReplicas(JsonObject state) {
        JsonObject missing = state.getJsonObject("missing_replicas", new JsonObject());
        return missing.fieldNames().stream().mapToLong(missing::getLong).sum();
    }

    /** How many entries the sealed segments of a topic have. */
    public static long sealedEntries(JsonObject state) {
        JsonObject counts = state.getJsonObject("sealed_segments", new JsonObject());
        long sealed = 0;
        for (String segment : counts.fieldNames()) {
            sealed += counts.getLong(segment);
        }
        return sealed;
    }
}
