package io.walrus.cli.cursor;

import io.walrus.cli.command.Confirmation;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.output.CliFailure;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

/** {@code walrus cursor delete TOPIC CURSOR}. */
@CommandLine.Command(
        name = "delete",
        description = "Delete a named cursor, so that retention no longer waits for it.",
        footer = {
            "",
            "Stop the cursor's reader first, because its next commit creates the cursor again."
        })
final class CursorDeleteCommand extends ServerCommand implements Runnable {
    @Mixin private CursorName names;

    @Mixin private Confirmation confirmation;

    @Override
    public void run() {
        Command.Cursor cursor = names.check(commandLine());
        String name = cursor.name();
        confirmation.require(
                spec(), "permanently deletes cursor %s of %s".formatted(name, names.topic()));
        ServerConnection connection = connect();
        TopicPartitions partitions = TopicPartitions.of(connection, cursor.topic());
        if (partitions.names().stream()
                .noneMatch(
                        partition ->
                                ServerConnection.await(connection.client().cursors(partition))
                                        .containsKey(name))) {
            throw CliFailure.refused(
                    "%s has no cursor named %s; list its cursors with 'walrus cursor list %s'"
                            .formatted(names.topic(), name, names.topic()));
        }
        connection.call(
                partitions.state().topicId(), new RecordCommand.DeleteCursor(cursor.topic(), name));
        root().note("OK");
    }
}
