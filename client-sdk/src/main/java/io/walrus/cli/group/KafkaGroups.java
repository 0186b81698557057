package io.walrus.cli.group;

import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.connection.TopicStates;
import io.walrus.cli.output.FailureWording;
import io.walrus.cli.output.TextTable;
import io.walrus.client.OffsetRange;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.KafkaCommand;
import io.walrus.protocol.KafkaLag;
import io.walrus.protocol.Partition;
import io.walrus.protocol.ReadableEntries;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.report.TopicState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The Kafka consumer groups that read a topic, in the order of their names.
 *
 * @param states the reply to KREADERS, which is empty if a coordinator runs an earlier release
 */
public record KafkaGroups(List<KafkaLag> groups, JsonObject states) {

    /** The refusals that only mean that there are no Kafka groups to show. */
    static final Set<ErrorCode> NOT_OFFERED =
            Set.of(ErrorCode.NO_COMMAND, ErrorCode.UNSUPPORTED, ErrorCode.FORBIDDEN);

    /** A partition's STATE, and its offsets. */
    private record Entries(TopicState state, ReadableEntries range) {}

    public static KafkaGroups none() {
        return new KafkaGroups(List.of(), new JsonObject());
    }

    /**
     * Asks about each partition. A failure is only a warning, because the commands that show these
     * groups must also work while a coordinator is down.
     */
    public static KafkaGroups of(
            ServerConnection connection, TopicPartitions partitions, Consumer<String> warnings) {
        return of(connection, List.of(partitions), warnings).get(0);
    }

    /** Returns the groups of each topic, in the given order. */
    static List<KafkaGroups> of(
            ServerConnection connection, List<TopicPartitions> topics, Consumer<String> warnings) {
        List<TopicPartitions> recent =
                topics.stream().filter(TopicPartitions::supportsRecords).toList();
        List<Reply.Err> failures = new ArrayList<>();
        Map<String, JsonObject> commits =
                askEach(connection, partitionsOf(recent), RecordCommand.Commits::new, failures);
        // A coordinator that has just failed would make the command wait a second time.
        Map<String, JsonObject> readers =
                askEach(
                        connection,
                        recent.stream()
                                .filter(topic -> commits.keySet().containsAll(topic.names()))
                                .map(KafkaGroups::nameOf)
                                .toList(),
                        KafkaCommand.KafkaReaders::new,
                        failures);
        if (!failures.isEmpty()) {
            warnings.accept(
                    "warning: Kafka consumer groups may be missing from this output: "
                            + FailureWording.withoutRequest(failures.get(0).message()));
        }
        Map<String, Entries> entries =
                entriesOf(
                        connection,
                        partitionsOf(
                                recent.stream()
                                        .filter(one -> !namesIn(one, commits, readers).isEmpty())
                                        .toList()));
        return topics.stream()
                .map(topic -> of(connection, topic, commits, readers, entries))
                .toList();
    }

    private static List<String> partitionsOf(List<TopicPartitions> topics) {
        return topics.stream().flatMap(topic -> topic.names().stream()).toList();
    }

    private static String nameOf(TopicPartitions topic) {
        return Partition.of(topic.name()).topic();
    }

    /** Returns the replies by name, without the requests that failed. */
    private static Map<String, JsonObject> askEach(
            ServerConnection connection,
            List<String> names,
            Function<String, Command> request,
            List<Reply.Err> failures) {
        Map<String, JsonObject> replies = new HashMap<>();
        TopicStates.pipelined(
                names,
                name ->
                        connection
                                .client()
                                .send(request.apply(name))
                                .otherwise(
                                        failure ->
                                                new Reply.Err(
                                                        ErrorCode.TIMED_OUT,
                                                        String.valueOf(failure.getMessage()))),
                (name, reply) -> {
                    if (reply instanceof Reply.Json json) {
                        replies.put(name, ServerConnection.json(json));
                    } else if (reply instanceof Reply.Err err
                            && !NOT_OFFERED.contains(err.code())) {
                        failures.add(err);
                    }
                });
        return replies;
    }

    private static Set<String> namesIn(
            TopicPartitions topic,
            Map<String, JsonObject> commits,
            Map<String, JsonObject> readers) {
        var names =
                new TreeSet<>(readers.getOrDefault(nameOf(topic), new JsonObject()).fieldNames());
        for (String partition : topic.names()) {
            names.addAll(commits.getOrDefault(partition, new JsonObject()).fieldNames());
        }
        return names;
    }

    /** Omits the partitions whose leader does not answer. */
    private static Map<String, Entries> entriesOf(
            ServerConnection connection, List<String> partitions) {
        Map<String, TopicState> states =
                TopicStates.in(
                        askEach(connection, partitions, Command.State::new, new ArrayList<>()));
        Map<String, OffsetRange> ranges = TopicStates.offsets(connection, partitions);
        Map<String, Entries> entries = new HashMap<>();
        states.forEach(
                (name, state) -> {
                    OffsetRange range = ranges.get(name);
                    if (range != null) {
                        entries.put(
                                name,
                                new Entries(
                                        state,
                                        TopicStates.readable(state, TopicStates.start(state))
                                                .withOffsets(range.start(), range.end())));
                    }
                });
        return entries;
    }

    private static KafkaGroups of(
            ServerConnection connection,
            TopicPartitions topic,
            Map<String, JsonObject> commits,
            Map<String, JsonObject> readers,
            Map<String, Entries> entries) {
        var groups = new ArrayList<KafkaLag>();
        for (String group : namesIn(topic, commits, readers)) {
            var positions = new ArrayList<KafkaLag.Position>();
            TopicStates.pipelined(
                    topic.names(),
                    name -> position(connection, name, group, commits.get(name), entries.get(name)),
                    (name, position) -> positions.add(position));
            groups.add(new KafkaLag(group, topic.name(), positions));
        }
        return new KafkaGroups(groups, readers.getOrDefault(nameOf(topic), new JsonObject()));
    }

    /** The lag is unknown if the coordinator did not say whether there is a commit. */
    private static Future<KafkaLag.Position> position(
            ServerConnection connection,
            String name,
            String group,
            @Nullable JsonObject offsets,
            @Nullable Entries entries) {
        int index = Partition.of(name).index();
        Long offset = offsets == null ? null : offsets.getLong(group);
        OptionalLong committed = offset == null ? OptionalLong.empty() : OptionalLong.of(offset);
        if (offsets == null || entries == null) {
            return Future.succeededFuture(KafkaLag.Position.of(index, committed, Optional.empty()));
        }
        var position = KafkaLag.Position.of(index, committed, Optional.of(entries.range()));
        return TopicStates.count(
                        connection, name, entries.state(), entries.range(), committed.orElse(0))
                .map(count -> position.withLag(count.entries()));
    }

    public boolean isEmpty() {
        return groups.isEmpty();
    }

    public String table() {
        return table(List.of(this), false);
    }

    static String table(List<KafkaGroups> topics, boolean showsTopic) {
        TextTable table =
                new TextTable()
                        .words("TOPIC")
                        .words("KAFKA-GROUP")
                        .numbers("PARTITION")
                        .numbers("COMMITTED")
                        .numbers("END")
                        .numbers("LAG")
                        .showOnlyIf(showsTopic, "TOPIC");
        topics.forEach(topic -> topic.groups.forEach(group -> addRows(table, group)));
        return table.text();
    }

    private static void addRows(TextTable table, KafkaLag group) {
        // Kafka allows any character in the name of a group.
        String shown = group.group().replaceAll("\\p{Cc}", "?");
        for (KafkaLag.Position at : group.positions()) {
            table.row(
                    group.topic(),
                    shown,
                    at.partition(),
                    cell(at.committed()),
                    cell(at.end()),
                    cell(at.lag()));
        }
    }

    private static String cell(OptionalLong number) {
        return number.isPresent() ? Long.toString(number.getAsLong()) : "-";
    }

    /** An unknown number is null. */
    public JsonArray json() {
        var all = new JsonArray();
        for (KafkaLag group : groups) {
            JsonObject json =
                    withNulls(new JsonObject(group.toMap()), "lag").put("protocol", "kafka");
            json.getJsonArray("offsets").forEach(row -> withNulls((JsonObject) row, "end", "lag"));
            all.add(json.mergeIn(states.getJsonObject(group.group(), new JsonObject())));
        }
        return all;
    }

    private static JsonObject withNulls(JsonObject json, String... keys) {
        Stream.of(keys).filter(key -> !json.containsKey(key)).forEach(json::putNull);
        return json;
    }
}
