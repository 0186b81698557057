package io.walrus.cli.group;

import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.ServerConnection;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code walrus group delete TOPIC GROUP}. */
@CommandLine.Command(
        name = "delete",
        description = "Delete a group and its progress. The topic and the dead letters are kept.")
final class GroupDeleteCommand extends ServerCommand implements Runnable {

    @Mixin private GroupName group;

    @Option(
            names = "--yes",
            description = "Confirm the deletion, which cannot be undone. This option is required.")
    private boolean isMeant;

    @Override
    public void run() {
        group.check(commandLine());
        if (!isMeant) {
            throw usageError("this permanently deletes " + group + "; add --yes to confirm");
        }
        ServerConnection connection = connect();
        ServerConnection.await(group.in(connection).delete());
        root().note("OK");
    }
}
