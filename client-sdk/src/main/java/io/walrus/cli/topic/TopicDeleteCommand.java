package io.walrus.cli.topic;

import io.walrus.cli.command.Confirmation;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.output.CliFailure;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code walrus topic delete TOPIC…}. */
@CommandLine.Command(
        name = "delete",
        description = "Permanently delete topics and all their entries.")
final class TopicDeleteCommand extends ServerCommand implements Runnable {

    @Parameters(arity = "1..*", paramLabel = "TOPIC", description = "The names of the topics.")
    private List<String> topics;

    @Mixin private Confirmation confirmation;

    @Override
    public void run() {
        List<Command> commands = new ArrayList<>();
        for (String topic : topics) {
            commands.add(new Command.Delete(WalrusCommand.topic(commandLine(), topic)));
        }
        confirmation.require(
                spec(),
                "permanently deletes every entry of "
                        + String.join(", ", topics)
                        + (topics.size() == 1
                                ? ", and the topic itself"
                                : ", and the topics themselves"));
        ServerConnection connection = connect();
        for (int i = 0; i < commands.size(); i++) {
            if (connection.ask(commands.get(i)) instanceof Reply.Err err) {
                throw refused(topics.get(i), topics.subList(0, i), err);
            }
        }
        root().note("OK");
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
        return CliFailure.refused("ERR " + err.code() + " " + why + before);
    }
}
