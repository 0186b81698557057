package io.walrus.cli.cluster;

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

/** {@code walrus cluster replicas N}. */
@CommandLine.Command(
        name = "replicas",
        description = {
            "Set the default number of replicas per segment.",
            "To override it for one topic, use 'walrus topic replicas'."
        },
        mixinStandardHelpOptions = true)
final class ClusterReplicasCommand implements Runnable {

    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;
    @Mixin private ChangeOptions review;

    @Parameters(paramLabel = "N", description = "The number of replicas, from 1 to 7.")
    private String replicas;

    @Override
    public void run() {
        WalrusCommand root = WalrusCommand.rootOf(spec);
        Command.Factor set = ReplicasNumber.forCluster(spec.commandLine(), replicas);
        ServerConnection connection = root.connect(spec.commandLine(), server);
        if (review.allows(root, Preview.ofAllTopics(connection, set))) {
            connection.call(set);
            root.note(ReplicasNumber.next(set));
        } else {
            root.writeLine("would set the default number of replicas to " + set.replicas());
        }
    }
}
