package io.walrus.cli.topic;

import io.walrus.cli.command.ChangeOptions;
import io.walrus.cli.command.Preview;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.input.ReplicasNumber;
import io.walrus.protocol.Command;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code walrus topic replicas TOPIC N}. */
@CommandLine.Command(
        name = "replicas",
        description = "Set a topic's number of replicas per segment.")
final class TopicReplicasCommand extends ServerCommand implements Runnable {

    @Mixin private ChangeOptions review;

    @Parameters(paramLabel = "TOPIC", description = "The name of the topic.")
    private String topic;

    @Parameters(
            paramLabel = "N",
            description =
                    "The number of replicas, from 1 to 7. Use 0 or as-cluster to follow 'walrus cluster replicas'.")
    private String replicas;

    @Override
    public void run() {
        String name = WalrusCommand.topic(commandLine(), topic);
        Command.Replicas set = ReplicasNumber.forTopic(commandLine(), name, replicas);
        ServerConnection connection = connect();
        if (review.allows(root(), Preview.of(connection, set))) {
            connection.call(set);
            root().note(ReplicasNumber.next(set));
        }
    }
}
