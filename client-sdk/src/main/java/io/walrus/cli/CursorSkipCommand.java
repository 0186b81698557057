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
                "Move a topic's shared cursor forward, past missing entries or to a given place.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "The shared cursor is the one that 'walrus get' advances. It never moves"
                    + " backward, so 'walrus get' will not return the skipped entries."
        })
final class CursorSkipCommand implements Runnable {

    @ParentCommand private CursorCommand group;
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Parameters(index = "0", paramLabel = "TOPIC", description = "The name of the topic.")
    private String topic;

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "PLACE",
            description =
                    "The next entry for 'walrus get': SEGMENT:OFFSET, end, or a time"
                            + " such as -1h. Default: the next entry that still exists.")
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
