package io.walrus.cli;

import io.vertx.core.json.JsonObject;
import io.walrus.client.Place;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus cursor commit TOPIC CURSOR PLACE}, and the same by the name of {@code seek}. */
@CommandLine.Command(
        name = "commit",
        description = "Move a named cursor, creating it if necessary.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "A cursor moves backward only with --back. A reader that"
                    + " has the cursor open then fails within two seconds, and"
                    + " does not move the cursor forward again."
        })
final class CursorCommitCommand implements Runnable {

    @ParentCommand private CursorCommand group;
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Parameters(index = "0", paramLabel = "TOPIC", description = "The name of the topic.")
    private String topic;

    @Parameters(index = "1", paramLabel = "CURSOR", description = "The name of the cursor.")
    private String name;

    @Parameters(
            index = "2",
            paramLabel = "PLACE",
            description =
                    "The next entry to read: SEGMENT:OFFSET, beginning, end, or a time such as -1h.")
    private String text;

    @Option(
            names = "--back",
            description = "Allow the cursor to move backward, so that entries are read again.")
    private boolean isBackAllowed;

    @Override
    public void run() {
        CommandLine command = spec.commandLine();
        WalrusCommand.topic(command, topic);
        try {
            new Command.Cursor(topic, name);
        } catch (IllegalArgumentException illegal) {
            throw new CommandLine.ParameterException(command, "CURSOR: " + illegal.getMessage());
        }
        PlaceParser word = PlaceParser.parse(command, "PLACE", text);
        ServerConnection connection = group.root().connect(command, server);
        long topicId = word.topicId(connection, topic);
        Place place = word.in(connection.client(), topic);
        if (isBackAllowed) {
            connection.call(topicId, seek(connection, place));
        } else {
            connection.call(
                    topicId, new Command.Commit(topic, name, place.segment(), place.offset()));
        }
        group.root().note("OK " + place);
    }

    /** Only from its present place: a concurrent move is not overwritten. */
    private Command.Seek seek(ServerConnection connection, Place to) {
        JsonObject all = StateTable.parse((Reply.Json) connection.call(new Command.Cursors(topic)));
        JsonObject from = all.getJsonObject(name);
        if (from == null) {
            throw new CliFailure(
                    ExitCode.REFUSED,
                    topic
                            + " has no cursor named "
                            + name
                            + "; list its cursors with 'walrus cursor list', or omit --back to create this one");
        }
        return new Command.Seek(
                topic,
                name,
                from.getInteger("segment"),
                from.getLong("offset"),
                to.segment(),
                to.offset());
    }
}
