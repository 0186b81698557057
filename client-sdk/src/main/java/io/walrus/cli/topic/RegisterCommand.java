package io.walrus.cli.topic;

import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerOptions;
import io.walrus.protocol.Command;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus register TOPIC}. */
@CommandLine.Command(
        name = "register",
        description = "Create a topic unless it already exists.",
        mixinStandardHelpOptions = true)
public final class RegisterCommand implements Runnable {

    @ParentCommand private WalrusCommand root;
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Parameters(
            paramLabel = "TOPIC",
            description =
                    "The name of the topic: 1 to 249 characters from A-Z, a-z, 0-9, '.', '_' and '-'.")
    private String topic;

    @Override
    public void run() {
        Command.Register command =
                new Command.Register(WalrusCommand.topic(spec.commandLine(), topic));
        root.connect(spec.commandLine(), server).call(command);
        root.note("OK");
    }
}
