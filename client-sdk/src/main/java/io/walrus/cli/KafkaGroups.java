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
import java.util.stream.Stream;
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
        return of(connection, List.of(partitions), warnings).get(0);
    }

    /** Returns the groups of each topic, in the given order. */
    static List<KafkaGroups> of(
            ServerConnection connection, List<TopicPartitions> topics, Consumer<String> warnings) {
        Map<String, JsonObject> commits =
                commitsOf(
                        connection,
                        topics.stream()
                                .filter(TopicPartitions::supportsRecords)
                                .flatMap(topic -> topic.names().stream())
                                .toList(),
                        warnings);
        Map<String, OffsetRange> ranges =
                TopicStates.offsets(connection, List.copyOf(commits.keySet()));
        return topics.stream().map(topic -> of(topic, commits, ranges)).toList();
    }

    private static Map<String, JsonObject> commitsOf(
            ServerConnection connection, List<String> partitions, Consumer<String> warnings) {
        Map<String, JsonObject> commits = new LinkedHashMap<>();
        List<Reply.Err> failures = new ArrayList<>();
        TopicStates.pipelined(
                partitions,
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
        return commits;
    }

    private static KafkaGroups of(
            TopicPartitions topic,
            Map<String, JsonObject> commits,
            Map<String, OffsetRange> ranges) {
        Map<String, List<Commit>> groups = new TreeMap<>();
        for (String name : topic.names()) {
            JsonObject offsets = commits.getOrDefault(name, new JsonObject());
            OffsetRange range = ranges.get(name);
            for (String group : offsets.fieldNames()) {
                groups.computeIfAbsent(group, first -> new ArrayList<>())
                        .add(
                                new Commit(
                                        Partition.of(name).index(),
                                        offsets.getLong(group),
                                        range == null ? null : range.end()));
            }
        }
        return new KafkaGroups(topic.name(), groups);
    }

    boolean isEmpty() {
        return groups.isEmpty();
    }

    String table() {
        return table(List.of(this), false);
    }

    static String table(List<KafkaGroups> topics, boolean showsTopic) {
        TextTable table =
                (showsTopic ? new TextTable().words("TOPIC") : new TextTable())
                        .words("KAFKA-GROUP")
                        .numbers("PARTITION")
                        .numbers("COMMITTED")
                        .numbers("END")
                        .numbers("LAG");
        topics.forEach(topic -> topic.addRows(table, showsTopic));
        return table.text();
    }

    private void addRows(TextTable table, boolean showsTopic) {
        groups.forEach(
                (group, commits) -> {
                    // Kafka allows any character in the name of a group.
                    String shown = group.replaceAll("\\p{Cc}", "?");
                    for (Commit at : commits) {
                        table.row(
                                Stream.of(
                                                topic,
                                                shown,
                                                at.partition(),
                                                at.committed(),
                                                Objects.toString(at.end(), "-"),
                                                Objects.toString(at.lag(), "-"))
                                        .skip(showsTopic ? 0 : 1)
                                        .toArray());
                    }
                });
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
