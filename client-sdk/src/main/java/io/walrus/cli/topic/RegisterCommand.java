package io.walrus.cli.topic;

import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.protocol.Command;
import picocli.CommandLine;
import picocli.CommandLine.Parameters;

/** {@code walrus register TOPIC}. */
@CommandLine.Command(name = "register", description = "Create a topic unless it already exists.")
public final class RegisterCommand extends ServerCommand implements Runnable {

    @Parameters(
            paramLabel = "TOPIC",
            description =
                    "The name of the topic: 1 to 249 characters from A-Z, a-z, 0-9, '.', '_' and '-'.")
    private String topic;

    @Override
    public void run() {
        Command.Register command = new Command.Register(WalrusCommand.topic(commandLine(), topic));
        connect().call(command);
        root().note("OK");
    }
}
