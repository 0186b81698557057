package io.walrus.cli;

import io.walrus.protocol.Command;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code walrus topic roll TOPIC}. */
@CommandLine.Command(
        name = "roll",
        description = "Seal a topic's open segment, and open a new one on the next leader.",
        mixinStandardHelpOptions = true)
final class TopicRollCommand implements Runnable {

    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Parameters(paramLabel = "TOPIC", description = "The name of the topic.")
    private String topic;

    @Override
    public void run() {
        WalrusCommand root = WalrusCommand.rootOf(spec);
        var roll = new Command.Roll(WalrusCommand.topic(spec.commandLine(), topic));
        root.connect(spec.commandLine(), server).call(roll);
        root.note("OK");
    }
}
