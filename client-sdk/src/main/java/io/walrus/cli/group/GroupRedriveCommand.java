package io.walrus.cli.group;

import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.ServerConnection;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

/** {@code walrus group redrive TOPIC GROUP}. */
@CommandLine.Command(
        name = "redrive",
        description = "Redeliver a group's dead letters, resetting their delivery counts.")
final class GroupRedriveCommand extends ServerCommand implements Runnable {

    @Mixin private GroupName group;

    @Override
    public void run() {
        group.check(commandLine());
        ServerConnection connection = connect();
        long count = KafkaOption.awaitWorkQueue(connection, group, group.in(connection).redrive());
        root().note("OK " + count + (count == 1 ? " entry" : " entries"));
    }
}
