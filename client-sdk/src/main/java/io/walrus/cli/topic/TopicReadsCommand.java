package io.walrus.cli.topic;

import io.walrus.cli.command.ChangeOptions;
import io.walrus.cli.command.Preview;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.input.Limits;
import io.walrus.protocol.Command;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code walrus topic reads TOPIC RULE}. */
@CommandLine.Command(
        name = "reads",
        description = {
            "Set how 'walrus get' behaves when a node dies.",
            "at-most-once never repeats an entry. at-least-once is faster, but may repeat"
                    + " entries. as-node uses each node's --reads option.",
            "Every rule can skip an entry whose reply is lost. For at-least-once processing,"
                    + " use a group or a named cursor."
        })
final class TopicReadsCommand extends ServerCommand implements Runnable {

    @Mixin private ChangeOptions review;

    @Parameters(paramLabel = "TOPIC", description = "The name of the topic.")
    private String topic;

    @Parameters(
            paramLabel = "RULE",
            description = "The rule: at-most-once, at-least-once or as-node.")
    private String rule;

    @Override
    public void run() {
        String name = WalrusCommand.topic(commandLine(), topic);
        Command.Reads change =
                Limits.checked(commandLine(), "", () -> new Command.Reads(name, rule));
        ServerConnection connection = connect();
        if (review.allows(root(), Preview.of(connection, change))) {
            connection.call(change);
            root().note("OK");
        }
    }
}
