package io.walrus.cli.connection;

import io.vertx.core.Future;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import io.walrus.cli.output.CliFailure;
import io.walrus.client.OffsetRange;
import io.walrus.client.Place;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.ReadableEntries;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.UsageCommand;
import io.walrus.report.EntryCount;
import io.walrus.report.ReportJson;
import io.walrus.report.TopicState;
import io.walrus.report.Usage;
import io.walrus.text.JsonText;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** The STATE of many topics, asked for many at once. */
public final class TopicStates {

    /** The topic in which nodes store the commits. TOPICS does not list it. */
    public static final String OFFSETS_TOPIC = "__group.0.kafka-offsets";

    /** The internal topic of the transaction coordinators. */
    public static final String TRANSACTIONS_TOPIC = "__group.0.transactions";

    private static final String CURSORS_TOPIC = "__group.0.cursors";
    private static final int PIPELINED_MAX = 64;

    private TopicStates() {}

    /** The names of all topics, in the server's order. */
    public static List<String> names(ServerConnection connection) {
        return names((Reply.Json) connection.call(new Command.Topics()));
    }

    /** The names in a reply to TOPICS. */
    public static List<String> names(Reply.Json reply) {
        List<String> names = new ArrayList<>();
        try {
            for (Object name : JsonText.parseArray(reply.text())) {
                names.add(String.valueOf(name));
            }
        } catch (DecodeException noArray) {
            throw CliFailure.refused(
                    "the server's reply is not a JSON array; use -o json to see it");
        }
        return names;
    }

    /** The states in the order of the names, less the topics that do not exist any more. */
    public static Map<String, TopicState> of(ServerConnection connection, List<String> names) {
        return in(replies(connection, names));
    }

    /** Reads replies to STATE. */
    public static Map<String, TopicState> in(Map<String, JsonObject> replies) {
        Map<String, TopicState> states = new LinkedHashMap<>();
        replies.forEach((name, json) -> states.put(name, ReportJson.read(json, TopicState.class)));
        return states;
    }

    static Map<String, JsonObject> replies(ServerConnection connection, List<String> names) {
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
    public static Map<String, Map<String, TopicState>> byTopic(
            ServerConnection connection, List<String> names) {
        Map<String, Map<String, TopicState>> topics = new LinkedHashMap<>();
        of(connection, names)
                .forEach(
                        (name, state) -> {
                            var partitions = new TopicPartitions(name, state);
                            Map<String, TopicState> states =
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
    public static Map<String, TopicState> flatten(Map<String, Map<String, TopicState>> topics) {
        Map<String, TopicState> all = new LinkedHashMap<>();
        topics.values().forEach(all::putAll);
        return all;
    }

    /** The partitions that hold commits or transactions, if they exist and may be seen. */
    public static Map<String, TopicState> hidden(ServerConnection connection) {
        var all = new LinkedHashMap<>(hidden(connection, OFFSETS_TOPIC));
        all.putAll(hidden(connection, TRANSACTIONS_TOPIC));
        all.putAll(hidden(connection, CURSORS_TOPIC));
        return all;
    }

    private static Map<String, TopicState> hidden(ServerConnection connection, String topic) {
        if (connection.ask(new Command.State(topic)) instanceof Reply.Json json) {
            var partitions =
                    new TopicPartitions(topic, ServerConnection.report(json, TopicState.class));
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
     * The entries of each open segment. If the node that was asked does not lead it, the topic's
     * end has the number. A partition is left out if the server cannot say.
     */
    public static Map<String, Long> openEntries(
            ServerConnection connection, Map<String, TopicState> states) {
        Map<String, Long> open = new HashMap<>();
        states.forEach(
                (name, state) ->
                        state.openSegmentEntries().ifPresent(count -> open.put(name, count)));
        pipelined(
                states.keySet().stream().filter(name -> !open.containsKey(name)).toList(),
                name -> connection.client().end(name).otherwise((Place) null),
                (name, end) -> {
                    if (end != null && end.segment() == states.get(name).currentSegment()) {
                        open.put(name, end.offset());
                    }
                });
        return open;
    }

    /** The entries of each partition, given its {@link #openEntries}. */
    public static Map<String, Long> entries(
            ServerConnection connection, Map<String, TopicState> states, Map<String, Long> open) {
        Map<String, Long> entries = new HashMap<>();
        pipelined(
                List.copyOf(states.keySet()),
                name -> {
                    TopicState state = states.get(name);
                    var end = new Place(state.currentSegment(), open.getOrDefault(name, 0L));
                    ReadableEntries range = readable(state, end);
                    return state.hasHoles() && open.containsKey(name)
                            ? count(connection, name, state, range, 0).map(EntryCount::entries)
                            : Future.succeededFuture(range.count());
                },
                entries::put);
        return entries;
    }

    /**
     * Counts from a topic offset to the end of a range. A node is asked only if the partition has
     * holes. Never fails, since the range gives an upper bound.
     */
    public static Future<EntryCount> count(
            ServerConnection connection,
            String partition,
            TopicState state,
            ReadableEntries range,
            long from) {
        long atMost = range.lagAt(from);
        var bound = new EntryCount(atMost, atMost == 0 || !state.hasHoles());
        if (bound.isExact()) {
            return Future.succeededFuture(bound);
        }
        return connection
                .client()
                .send(new RecordCommand.Count(partition, Math.max(0, from), range.end()))
                .map(
                        reply ->
                                reply instanceof Reply.Json
                                        ? ServerConnection.report(reply, EntryCount.class)
                                        : bound)
                .otherwise(bound);
    }

    /** The sizes of each partition whose node knows USAGE. */
    public static Map<String, Usage> usage(
            ServerConnection connection, Map<String, TopicState> states) {
        Map<String, Usage> usage = new HashMap<>();
        pipelined(
                states.keySet().stream()
                        .filter(name -> !states.get(name).compression().isEmpty())
                        .toList(),
                name -> connection.client().send(new UsageCommand(name)).otherwiseEmpty(),
                (name, reply) -> {
                    if (reply instanceof Reply.Json) {
                        usage.put(name, ServerConnection.report(reply, Usage.class));
                    }
                });
        return usage;
    }

    /** The size of some partitions together; empty unless it is known for all. */
    public static Optional<Usage.Size> size(Collection<String> names, Map<String, Usage> usage) {
        return names.stream().map(usage::get).allMatch(one -> one != null && one.isComplete())
                ? names.stream().map(usage::get).map(Usage::total).reduce(Usage.Size::plus)
                : Optional.empty();
    }

    /** The place of the oldest entry that can be read, which is inside a segment after a trim. */
    public static Place start(TopicState state) {
        return new Place(state.startPlace().segment(), state.startPlace().offset());
    }

    /**
     * The entries in the sealed segments and before a place in the open one. A segment that is
     * still sealing counts as empty.
     */
    public static ReadableEntries readable(TopicState state, Place end) {
        Place start = start(state);
        Map<Integer, Long> counts = state.sealedSegments();
        List<Integer> givenUp = state.givenUpSegments();
        int last = Math.max(end.segment(), state.currentSegment());
        var segments = new ArrayList<ReadableEntries.Segment>();
        var numbers = new TreeSet<>(List.of(end.segment(), last));
        numbers.addAll(counts.keySet());
        for (int number : numbers.tailSet(start.segment())) {
            long count = counts.getOrDefault(number, number == end.segment() ? end.offset() : 0);
            segments.add(
                    new ReadableEntries.Segment(
                            number,
                            number == start.segment() ? start.offset() : 0,
                            count,
                            givenUp.contains(number)));
        }
        return new ReadableEntries(state.startOffset(), segments).withCompacted(compacted(state));
    }

    private static List<ReadableEntries.Compacted> compacted(TopicState state) {
        return state.compactedSegments().entrySet().stream()
                .filter(one -> !state.givenUpSegments().contains(one.getKey()))
                .map(Map.Entry::getValue)
                .map(
                        one ->
                                new ReadableEntries.Compacted(
                                        one.startOffset(), one.endOffset(), one.records()))
                .toList();
    }

    /** Returns whether STATE has only the total count of a run that includes the segment. */
    public static boolean isAbridged(TopicState state, int segment) {
        return state.mergedSegments().entrySet().stream()
                .filter(run -> run.getKey() <= segment && segment <= run.getValue())
                .anyMatch(run -> !state.sealedSegments().containsKey(run.getValue()));
    }

    /** How many entries the sealed segments of a topic have. */
    public static long sealedEntries(TopicState state) {
        return state.sealedSegments().values().stream().mapToLong(Long::longValue).sum();
    }
}
