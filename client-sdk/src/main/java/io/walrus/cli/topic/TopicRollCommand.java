package io.walrus.cli.topic;

import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerOptions;
import io.walrus.protocol.Command;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code walrus topic roll TOPIC}. */
@CommandLine.Command(
        name = "roll",
        description =
                "Seal the open segment of each of a topic's partitions, and open a new one on the next leader.",
        mixinStandardHelpOptions = true)
final class TopicRollCommand implements Runnable {

    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Parameters(
            paramLabel = "TOPIC",
            description = "The name of the topic, or one of its partitions, as in orders@2.")
    private String topic;

    @Override
    public void run() {
        WalrusCommand root = WalrusCommand.rootOf(spec);
        var roll = new Command.Roll(WalrusCommand.topicOrPartition(spec.commandLine(), topic));
        root.connect(spec.commandLine(), server).call(roll);
        root.note("OK");
    }
}
