package io.walrus.cli.cursor;

import io.walrus.cli.command.PlaceParser;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.ExitCode;
import io.walrus.client.Place;
import io.walrus.protocol.Command;
import java.util.HashMap;
import java.util.Map;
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
        partitions
                .states(connection)
                .forEach(
                        (partition, state) -> {
                            Place to = word.in(connection.client(), partition);
                            Place from = present.get(partition);
                            // SEEK moves only from the present place, so a concurrent move is not
                            // overwritten.
                            connection.call(
                                    word.topicId(state),
                                    from == null
                                            ? new Command.Commit(
                                                    partition, name, to.segment(), to.offset())
                                            : new Command.Seek(
                                                    partition,
                                                    name,
                                                    from.segment(),
                                                    from.offset(),
                                                    to.segment(),
                                                    to.offset()));
                            root().note(
                                            "OK "
                                                    + (partitions.isSeveral()
                                                            ? partition + " "
                                                            : "")
                                                    + to);
                        });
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
            throw new CliFailure(
                    ExitCode.REFUSED,
                    cursor.topic()
                            + " has no cursor named "
                            + cursor.name()
                            + "; list its cursors with 'walrus cursor list', or omit --back to create this one");
        }
        return places;
    }
}
