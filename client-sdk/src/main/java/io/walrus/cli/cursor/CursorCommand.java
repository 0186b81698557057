package io.walrus.cli.cursor;

import io.walrus.cli.command.Subcommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.connection.TopicStates;
import io.walrus.client.Place;
import picocli.CommandLine;

/** {@code walrus cursor …}: the named cursors of a topic, and its shared one. */
@CommandLine.Command(
        name = "cursor",
        description = "Manage a topic's named cursors and its shared cursor.",
        subcommands = {
            CursorListCommand.class,
            CursorCommitCommand.class,
            CursorSkipCommand.class,
            CursorDeleteCommand.class
        })
public final class CursorCommand extends Subcommand.Parent {

    /** Returns the note that a cursor has moved in one partition. */
    static String moved(
            ServerConnection connection, TopicPartitions all, String partition, Place to) {
        String position = TopicStates.position(connection, partition, to);
        return "OK " + (all.isSeveral() ? partition + " " : "") + position;
    }
}
