package io.walrus.cli.group;

import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.ServerOptions;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus group redrive TOPIC GROUP}. */
@CommandLine.Command(
        name = "redrive",
        description = "Redeliver a group's dead letters, resetting their delivery counts.",
        mixinStandardHelpOptions = true)
final class GroupRedriveCommand implements Runnable {

    @ParentCommand private GroupsCommand parent;
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;
    @Mixin private GroupName group;

    @Override
    public void run() {
        group.check(spec.commandLine());
        ServerConnection connection = parent.root().connect(spec.commandLine(), server);
        long count = ServerConnection.await(group.in(connection).redrive());
        parent.root().note("OK " + count + (count == 1 ? " entry" : " entries"));
    }
}
