package io.walrus.cli.cluster;

import io.walrus.cli.command.ChangeOptions;
import io.walrus.cli.command.Preview;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.input.ReplicasNumber;
import io.walrus.protocol.Command;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code walrus cluster replicas N}. */
@CommandLine.Command(
        name = "replicas",
        description = {
            "Set the default number of replicas per segment.",
            "To override it for one topic, use 'walrus topic replicas'."
        })
final class ClusterReplicasCommand extends ServerCommand implements Runnable {

    @Mixin private ChangeOptions review;

    @Parameters(paramLabel = "N", description = "The number of replicas, from 1 to 7.")
    private String replicas;

    @Override
    public void run() {
        Command.Factor set = ReplicasNumber.forCluster(commandLine(), replicas);
        ServerConnection connection = connect();
        if (review.allows(root(), Preview.ofAllTopics(connection, set))) {
            connection.call(set);
            root().note(ReplicasNumber.next(set));
        } else {
            root().writeLine("would set the default number of replicas to " + set.replicas());
        }
    }
}
