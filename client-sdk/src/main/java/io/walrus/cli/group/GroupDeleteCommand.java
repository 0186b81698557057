package io.walrus.cli.group;

import io.walrus.cli.command.Confirmation;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.ServerConnection;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

/** {@code walrus group delete TOPIC GROUP}. */
@CommandLine.Command(
        name = "delete",
        description = "Delete a group and its progress. The topic and the dead letters are kept.",
        footer = {
            "",
            "To delete a Kafka consumer group, add --kafka. It must have no members, and keeps its offsets in other topics."
        })
final class GroupDeleteCommand extends ServerCommand implements Runnable {

    @Mixin private GroupName group;

    @Mixin private KafkaOption kafka;

    @Mixin private Confirmation confirmation;

    @Override
    public void run() {
        if (kafka.isGiven()) {
            group.checkTopic(commandLine());
        } else {
            group.check(commandLine());
        }
        confirmation.require(spec(), "permanently deletes " + group);
        ServerConnection connection = connect();
        // Without the option, a repeated deletion of a work queue must spare a Kafka group of its
        // name.
        if (kafka.isGiven()) {
            KafkaOption.require(connection, group).delete(root());
            return;
        }
        KafkaOption.awaitWorkQueue(connection, group, group.in(connection).delete());
        root().note("OK");
    }
}
