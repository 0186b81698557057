package io.walrus.cli;

import io.vertx.core.json.JsonObject;
import io.walrus.client.Place;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus cursor list TOPIC}. */
@CommandLine.Command(
        name = "list",
        description = "List a topic's named cursors, and show how far each is behind.",
        mixinStandardHelpOptions = true)
final class CursorListCommand implements Runnable {

    private static final String MISSED = "missed";

    @ParentCommand private CursorCommand group;
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Parameters(paramLabel = "TOPIC", description = "The name of the topic.")
    private String topic;

    @Mixin private FormatOption output;

    @Override
    public void run() {
        Command.Cursors command =
                new Command.Cursors(WalrusCommand.topic(spec.commandLine(), topic));
        ServerConnection connection = group.root().connect(spec.commandLine(), server);
        Reply.Json cursors = (Reply.Json) connection.call(command);
        JsonObject places = StateTable.parse(cursors);
        if (!places.isEmpty()) {
            addBehind(places, TopicEnd.of(connection, topic));
        }
        if (output.format() == OutputFormat.JSON) {
            group.root().writeLine(places.encode());
        } else if (places.isEmpty()) {
            group.root().note("EMPTY: " + topic + " has no named cursors");
        } else {
            group.root().writeLine(table(places));
        }
    }

    /** How many entries lie between each cursor and the topic's end. */
    private static void addBehind(JsonObject places, TopicEnd end) {
        for (String name : places.fieldNames()) {
            JsonObject at = places.getJsonObject(name);
            var place = new Place(at.getInteger("segment"), at.getLong("offset"));
            at.put("behind", end.entriesFrom(place));
            long missed = end.removedFrom(place);
            if (missed > 0) {
                at.put(MISSED, missed);
            }
        }
    }

    private static String table(JsonObject places) {
        TextTable table =
                new TextTable()
                        .words("CURSOR")
                        .numbers("SEGMENT")
                        .numbers("OFFSET")
                        .numbers("BEHIND");
        boolean isAnyLate =
                places.stream().anyMatch(at -> ((JsonObject) at.getValue()).containsKey(MISSED));
        if (isAnyLate) {
            table.numbers("MISSED");
        }
        for (String name : places.fieldNames()) {
            JsonObject at = places.getJsonObject(name);
            List<Object> row =
                    new ArrayList<>(
                            List.of(
                                    name,
                                    at.getValue("segment"),
                                    at.getValue("offset"),
                                    at.getValue("behind")));
            if (isAnyLate) {
                row.add(at.getLong(MISSED, 0L));
            }
            table.row(row.toArray());
        }
        return table.text();
    }
}
