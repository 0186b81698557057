package io.walrus.cli.cursor;

import io.walrus.cli.command.PlaceParser;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.output.CliFailure;
import io.walrus.client.Place;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code walrus cursor commit TOPIC CURSOR POSITION}, and the same by the name of {@code seek}. */
@CommandLine.Command(
        name = "commit",
        description = "Move a named cursor, creating it if necessary.",
        footer = {
            "",
            "A cursor moves backward only with --back. A reader that"
                    + " has the cursor open then fails within two seconds, and"
                    + " does not move the cursor forward again."
        })
public final class CursorCommitCommand extends ServerCommand implements Runnable {

    @Mixin private CursorName names;

    @Parameters(
            index = "2",
            paramLabel = "POSITION",
            description =
                    "The next entry to read: offset:N, beginning, end, or a time such as -1h.")
    private String text;

    @Option(
            names = "--back",
            description = "Allow the cursor to move backward, so that entries are read again.")
    private boolean isBackAllowed;

    @Override
    public void run() {
        CommandLine command = commandLine();
        Command.Cursor cursor = names.check(command);
        String name = cursor.name();
        PlaceParser word = PlaceParser.parse(command, "POSITION", text);
        ServerConnection connection = connect();
        TopicPartitions partitions = TopicPartitions.of(connection, cursor.topic());
        word.checkAppliesTo(partitions);
        Map<String, Place> present =
                isBackAllowed ? presentPlaces(connection, partitions, cursor) : Map.of();
        var states = partitions.states(connection);
        // All partitions are checked first, so that a refusal moves the cursor in none.
        Map<String, Place> targets = new LinkedHashMap<>();
        states.keySet()
                .forEach(
                        partition ->
                                targets.put(partition, word.in(connection.client(), partition)));
        if (partitions.isSeveral() && !isBackAllowed) {
            targets.forEach((partition, to) -> refuseIfBackward(connection, partition, name, to));
        }
        targets.forEach(
                (partition, to) -> {
                    connection.call(
                            word.topicId(states.get(partition)),
                            move(partition, name, present.get(partition), to));
                    root().note("OK " + (partitions.isSeveral() ? partition + " " : "") + to);
                });
    }

    /** SEEK moves only from the present place, so a concurrent move is not overwritten. */
    private static Command.OnTopic move(
            String partition, String name, @Nullable Place from, Place to) {
        return from == null
                ? new Command.Commit(partition, name, to.segment(), to.offset())
                : new Command.Seek(
                        partition, name, from.segment(), from.offset(), to.segment(), to.offset());
    }

    private static void refuseIfBackward(
            ServerConnection connection, String partition, String name, Place to) {
        Place at = ServerConnection.await(connection.client().cursors(partition)).get(name);
        if (at != null && at.compareTo(to) > 0) {
            throw ServerConnection.refused(
                    new Reply.Err(
                            ErrorCode.CURSOR_BACK,
                            "cursor %s is at %s in %s and cannot be moved back to %s without --back, so nothing was changed"
                                    .formatted(name, at, partition, to)));
        }
    }

    /** The cursor's place in each partition that has one. */
    private Map<String, Place> presentPlaces(
            ServerConnection connection, TopicPartitions partitions, Command.Cursor cursor) {
        Map<String, Place> places = new HashMap<>();
        for (String partition : partitions.names()) {
            Place at =
                    ServerConnection.await(connection.client().cursors(partition))
                            .get(cursor.name());
            if (at != null) {
                places.put(partition, at);
            }
        }
        if (places.isEmpty()) {
            throw CliFailure.refused(
                    cursor.topic()
                            + " has no cursor named "
                            + cursor.name()
                            + "; list its cursors with 'walrus cursor list', or omit --back to create this one");
        }
        return places;
    }
}
