package io.walrus.cli.group;

import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.ServerConnection;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code walrus group delete TOPIC GROUP}. */
@CommandLine.Command(
        name = "delete",
        description = "Delete a group and its progress. The topic and the dead letters are kept.",
        footer = {
            "",
            "A Kafka consumer group must have no members, and keeps its offsets in other topics."
        })
final class GroupDeleteCommand extends ServerCommand implements Runnable {

    @Mixin private GroupName group;

    @Mixin private KafkaOption kafka;

    @Option(
            names = "--yes",
            description = "Confirm the deletion, which cannot be undone. This option is required.")
    private boolean isMeant;

    @Override
    public void run() {
        group.checkTopic(commandLine());
        if (!isMeant) {
            throw usageError("this permanently deletes " + group + "; add --yes to confirm");
        }
        ServerConnection connection = connect();
        kafka.find(commandLine(), connection, group)
                .ifPresentOrElse(found -> found.delete(root()), () -> deleteWorkQueue(connection));
    }

    private void deleteWorkQueue(ServerConnection connection) {
        ServerConnection.await(group.in(connection).delete());
        root().note("OK");
    }
}
