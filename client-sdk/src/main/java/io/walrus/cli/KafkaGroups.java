package io.walrus.cli;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.client.OffsetRange;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The offsets that Kafka consumer groups have committed in a topic, by the name of the group. */
record KafkaGroups(String topic, Map<String, List<Commit>> groups) {

    /** The topic in which nodes store the commits. TOPICS does not list it. */
    static final String OFFSETS_TOPIC = "__group.0.kafka-offsets";

    /** The refusals that only mean that there are no Kafka groups to show. */
    private static final Set<ErrorCode> NOT_OFFERED =
            Set.of(ErrorCode.NO_COMMAND, ErrorCode.UNSUPPORTED, ErrorCode.FORBIDDEN);

    /**
     * One group's position in one partition.
     *
     * @param end the end offset of the partition; null if its leader did not report it
     */
    record Commit(int partition, long committed, @Nullable Long end) {
        @Nullable Long lag() {
            return end == null ? null : Math.max(0, end - committed);
        }
    }

    /**
     * Asks about each partition. A failure is only a warning, because the commands that show these
     * groups must also work while a coordinator is down.
     */
    static KafkaGroups of(
            ServerConnection connection, TopicPartitions partitions, Consumer<String> warnings) {
        Map<String, JsonObject> commits = new LinkedHashMap<>();
        List<Reply.Err> failures = new ArrayList<>();
        TopicStates.pipelined(
                partitions.supportsRecords() ? partitions.names() : List.of(),
                name ->
                        connection
                                .client()
                                .send(new RecordCommand.Commits(name))
                                .otherwise(
                                        failure ->
                                                new Reply.Err(
                                                        ErrorCode.TIMED_OUT,
                                                        String.valueOf(failure.getMessage()))),
                (name, reply) -> {
                    if (reply instanceof Reply.Json json) {
                        commits.put(name, StateTable.parse(json));
                    } else if (reply instanceof Reply.Err err
                            && !NOT_OFFERED.contains(err.code())) {
                        failures.add(err);
                    }
                });
        if (!failures.isEmpty()) {
            warnings.accept(
                    "warning: Kafka consumer groups may be missing from this output: "
                            + failures.get(0).message());
        }
        commits.values().removeIf(JsonObject::isEmpty);
        Map<String, OffsetRange> ranges =
                TopicStates.offsets(connection, List.copyOf(commits.keySet()));
        Map<String, List<Commit>> groups = new TreeMap<>();
        commits.forEach(
                (name, offsets) -> {
                    OffsetRange range = ranges.get(name);
                    for (String group : offsets.fieldNames()) {
                        groups.computeIfAbsent(group, first -> new ArrayList<>())
                                .add(
                                        new Commit(
                                                Partition.of(name).index(),
                                                offsets.getLong(group),
                                                range == null ? null : range.end()));
                    }
                });
        return new KafkaGroups(partitions.name(), groups);
    }

    boolean isEmpty() {
        return groups.isEmpty();
    }

    String table() {
        TextTable table =
                new TextTable()
                        .words("KAFKA-GROUP")
                        .numbers("PARTITION")
                        .numbers("COMMITTED")
                        .numbers("END")
                        .numbers("LAG");
        groups.forEach(
                (group, commits) -> {
                    // Kafka allows any character in the name of a group.
                    String shown = group.replaceAll("\\p{Cc}", "?");
                    commits.forEach(
                            at ->
                                    table.row(
                                            shown,
                                            at.partition(),
                                            at.committed(),
                                            Objects.toString(at.end(), "-"),
                                            Objects.toString(at.lag(), "-")));
                });
        return table.text();
    }

    JsonArray json() {
        var all = new JsonArray();
        groups.forEach(
                (group, commits) -> {
                    var offsets = new JsonArray();
                    commits.forEach(
                            at ->
                                    offsets.add(
                                            new JsonObject()
                                                    .put("partition", at.partition())
                                                    .put("committed", at.committed())
                                                    .put("end", at.end())
                                                    .put("lag", at.lag())));
                    List<Long> lags =
                            commits.stream().map(Commit::lag).filter(Objects::nonNull).toList();
                    Long lag =
                            lags.size() < commits.size()
                                    ? null
                                    : lags.stream().mapToLong(Long::longValue).sum();
                    all.add(
                            new JsonObject()
                                    .put("topic", topic)
                                    .put("group", group)
                                    .put("protocol", "kafka")
                                    .put("lag", lag)
                                    .put("offsets", offsets));
                });
        return all;
    }
}
