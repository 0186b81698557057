package io.walrus.cli.topic;

import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.ServerOptions;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.ExitCode;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus topic delete TOPIC…}. */
@CommandLine.Command(
        name = "delete",
        description = "Permanently delete topics and all their entries.",
        mixinStandardHelpOptions = true)
final class TopicDeleteCommand implements Runnable {

    @ParentCommand private TopicCommand group;
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Parameters(arity = "1..*", paramLabel = "TOPIC", description = "The names of the topics.")
    private List<String> topics;

    @Option(
            names = "--yes",
            description = "Confirm the deletion, which cannot be undone. This option is required.")
    private boolean isMeant;

    @Override
    public void run() {
        List<Command> commands = new ArrayList<>();
        for (String topic : topics) {
            commands.add(new Command.Delete(WalrusCommand.topic(spec.commandLine(), topic)));
        }
        if (!isMeant) {
            throw new CommandLine.ParameterException(
                    spec.commandLine(),
                    "this permanently deletes every entry of "
                            + String.join(", ", topics)
                            + "; add --yes to confirm");
        }
        ServerConnection connection = group.root().connect(spec.commandLine(), server);
        for (int i = 0; i < commands.size(); i++) {
            if (connection.ask(commands.get(i)) instanceof Reply.Err err) {
                throw refused(topics.get(i), topics.subList(0, i), err);
            }
        }
        group.root().note("OK");
    }

    private static CliFailure refused(String topic, List<String> deleted, Reply.Err err) {
        String before = deleted.isEmpty() ? "" : "; already deleted: " + String.join(", ", deleted);
        // The server's words advise to create it.
        String why =
                err.code() == ErrorCode.NO_TOPIC
                        ? "unknown topic "
                                + topic
                                + "; list the existing topics with 'walrus topic list'"
                        : err.message();
        return new CliFailure(ExitCode.REFUSED, "ERR " + err.code() + " " + why + before);
    }
}
