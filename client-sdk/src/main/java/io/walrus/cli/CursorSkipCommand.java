package io.walrus.cli;

import io.walrus.client.Place;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus cursor skip TOPIC [PLACE]}. */
@CommandLine.Command(
        name = "skip",
        description =
                "Move the shared cursor of a topic, the one that get advances, past entries that are gone; or forward to a place.",
        mixinStandardHelpOptions = true,
        footer = {"", "For good: it never goes back, and get brings nothing that it has passed."})
final class CursorSkipCommand implements Runnable {

    @ParentCommand private CursorCommand group;
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Parameters(index = "0", paramLabel = "TOPIC", description = "The topic.")
    private String topic;

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "PLACE",
            description =
                    "The next entry that get brings: SEGMENT:OFFSET, end, or a time such as -1h. Without it: the first one that is still there.")
    private String text;

    @Override
    public void run() {
        CommandLine command = spec.commandLine();
        WalrusCommand.topic(command, topic);
        PlaceParser word = text == null ? null : PlaceParser.parse(command, "PLACE", text);
        ServerConnection connection = group.root().connect(command, server);
        long topicId = word == null ? 0 : word.topicId(connection, topic);
        var at = (Reply.Place) connection.call(topicId, skip(connection, word));
        group.root().note("OK " + new Place(at.segment(), at.offset()));
    }

    private Command.Skip skip(ServerConnection connection, PlaceParser word) {
        if (word == null) {
            return new Command.Skip(topic, 0, 0);
        }
        Place place = word.in(connection.client(), topic);
        return new Command.Skip(topic, place.segment(), place.offset());
    }
}
