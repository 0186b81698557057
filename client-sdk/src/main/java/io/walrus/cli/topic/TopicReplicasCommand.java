package io.walrus.cli.topic;

import io.walrus.cli.command.ChangeOptions;
import io.walrus.cli.command.Preview;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.ServerOptions;
import io.walrus.cli.input.ReplicasNumber;
import io.walrus.protocol.Command;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code walrus topic replicas TOPIC N}. */
@CommandLine.Command(
        name = "replicas",
        description = "Set a topic's number of replicas per segment.",
        mixinStandardHelpOptions = true)
final class TopicReplicasCommand implements Runnable {

    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;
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
        WalrusCommand root = WalrusCommand.rootOf(spec);
        String name = WalrusCommand.topic(spec.commandLine(), topic);
        Command.Replicas set = ReplicasNumber.forTopic(spec.commandLine(), name, replicas);
        ServerConnection connection = root.connect(spec.commandLine(), server);
        if (review.allows(root, Preview.of(connection, set))) {
            connection.call(set);
            root.note(ReplicasNumber.next(set));
        }
    }
}
