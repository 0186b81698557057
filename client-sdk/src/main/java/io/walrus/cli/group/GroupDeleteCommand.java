package io.walrus.cli.group;

import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.ServerOptions;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus group delete TOPIC GROUP}. */
@CommandLine.Command(
        name = "delete",
        description = "Delete a group and its progress. The topic and the dead letters are kept.",
        mixinStandardHelpOptions = true)
final class GroupDeleteCommand implements Runnable {

    @ParentCommand private GroupsCommand parent;
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;
    @Mixin private GroupName group;

    @Option(
            names = "--yes",
            description = "Confirm the deletion, which cannot be undone. This option is required.")
    private boolean isMeant;

    @Override
    public void run() {
        group.check(spec.commandLine());
        if (!isMeant) {
            throw new CommandLine.ParameterException(
                    spec.commandLine(),
                    "this permanently deletes " + group + "; add --yes to confirm");
        }
        ServerConnection connection = parent.root().connect(spec.commandLine(), server);
        ServerConnection.await(group.in(connection).delete());
        parent.root().note("OK");
    }
}
