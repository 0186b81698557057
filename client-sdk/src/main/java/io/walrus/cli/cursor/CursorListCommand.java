package io.walrus.cli.cursor;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicEnd;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.connection.TopicStates;
import io.walrus.cli.output.FormatOption;
import io.walrus.cli.output.TextTable;
import io.walrus.client.Place;
import io.walrus.protocol.Command;
import io.walrus.protocol.ReadableEntries;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code walrus cursor list TOPIC}. */
@CommandLine.Command(
        name = "list",
        description = "List a topic's named cursors, and show how far each is behind.")
final class CursorListCommand extends ServerCommand implements Runnable {

    private static final String MISSED = "missed";
    private static final String BEHIND = "behind";
    private static final String PARTITION = "partition";

    @Parameters(paramLabel = "TOPIC", description = TOPIC_OR_PARTITION)
    private String topic;

    @Mixin private FormatOption output;

    @Override
    public void run() {
        String name = WalrusCommand.topicOrPartition(commandLine(), topic);
        ServerConnection connection = connect();
        TopicPartitions partitions = TopicPartitions.of(connection, name);
        Map<String, List<JsonObject>> cursors = cursors(connection, partitions);
        if (output.isJson()) {
            var json = new JsonObject();
            cursors.forEach(
                    (cursor, places) ->
                            json.put(
                                    cursor,
                                    partitions.isSeveral() ? summed(places) : places.get(0)));
            root().writeJson(json);
        } else if (cursors.isEmpty()) {
            root().note("EMPTY: " + topic + " has no named cursors");
        } else {
            root().writeLine(table(cursors, partitions.isSeveral()));
        }
    }

    /** The place of each cursor in each partition. It is at the start where it has no commit. */
    private static Map<String, List<JsonObject>> cursors(
            ServerConnection connection, TopicPartitions partitions) {
        Map<String, JsonObject> committed = new HashMap<>();
        Map<String, List<JsonObject>> cursors = new LinkedHashMap<>();
        for (String partition : partitions.names()) {
            JsonObject places = connection.callForJson(new Command.Cursors(partition));
            committed.put(partition, places);
            places.fieldNames().forEach(cursor -> cursors.put(cursor, new ArrayList<>()));
        }
        if (cursors.isEmpty()) {
            return cursors;
        }
        for (var each : TopicEnd.ofEach(connection, partitions).entrySet()) {
            TopicEnd end = each.getValue();
            var start =
                    JsonObject.of("segment", end.start().segment(), "offset", end.start().offset());
            cursors.forEach(
                    (cursor, places) -> {
                        JsonObject at =
                                withBehind(
                                        connection,
                                        each.getKey(),
                                        committed
                                                .get(each.getKey())
                                                .getJsonObject(cursor, start.copy()),
                                        end);
                        places.add(partitions.isSeveral() ? at.put(PARTITION, places.size()) : at);
                    });
        }
        return cursors;
    }

    /** Adds how many entries lie between a cursor and the end of its partition. */
    private static JsonObject withBehind(
            ServerConnection connection, String partition, JsonObject at, TopicEnd end) {
        var place = new Place(at.getInteger("segment"), at.getLong("offset"));
        ReadableEntries range = TopicStates.readable(end.state(), end.place());
        long from = range.topicOffsetOf(place.segment(), place.offset());
        at.put(
                BEHIND,
                ServerConnection.await(
                                TopicStates.count(connection, partition, end.state(), range, from))
                        .entries());
        long missed = end.removedFrom(place);
        return missed > 0 ? at.put(MISSED, missed) : at;
    }

    private static JsonObject summed(List<JsonObject> places) {
        var sums =
                new JsonObject()
                        .put(BEHIND, places.stream().mapToLong(at -> at.getLong(BEHIND)).sum());
        long missed = places.stream().mapToLong(at -> at.getLong(MISSED, 0L)).sum();
        return (missed > 0 ? sums.put(MISSED, missed) : sums)
                .put("partitions", new JsonArray(places));
    }

    private static String table(Map<String, List<JsonObject>> cursors, boolean isPartitioned) {
        List<String> columns = new ArrayList<>(List.of("segment", "offset", BEHIND));
        if (isPartitioned) {
            columns.add(0, PARTITION);
        }
        if (cursors.values().stream()
                .flatMap(List::stream)
                .anyMatch(at -> at.containsKey(MISSED))) {
            columns.add(MISSED);
        }
        TextTable table = new TextTable().words("CURSOR");
        columns.forEach(column -> table.numbers(column.toUpperCase(Locale.ROOT)));
        cursors.forEach(
                (cursor, places) -> {
                    for (JsonObject at : places) {
                        List<Object> row = new ArrayList<>(List.of(cursor));
                        columns.forEach(column -> row.add(at.getValue(column, 0)));
                        table.row(row.toArray());
                    }
                });
        return table.text();
    }
}
