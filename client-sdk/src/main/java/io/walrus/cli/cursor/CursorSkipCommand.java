package io.walrus.cli.cursor;

import io.walrus.cli.command.Confirmation;
import io.walrus.cli.command.PlaceParser;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.client.Place;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code walrus cursor skip TOPIC [POSITION]}. */
@CommandLine.Command(
        name = "skip",
        description =
                "Move a topic's shared cursor forward, past missing entries or to an offset or a time.",
        footer = {
            "",
            "The shared cursor is the one that 'walrus get' advances. It never moves"
                    + " backward, so 'walrus get' will not return the skipped entries."
        })
final class CursorSkipCommand extends ServerCommand implements Runnable {

    @Parameters(index = "0", paramLabel = "TOPIC", description = TOPIC_OR_PARTITION)
    private String topic;

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "POSITION",
            description =
                    "The next entry for 'walrus get': offset:N, end, or a time"
                            + " such as -1h. Default: the next entry that still exists.")
    private String text;

    @Mixin private Confirmation confirmation;

    @Override
    public void run() {
        CommandLine command = commandLine();
        topic = WalrusCommand.topicOrPartition(command, topic);
        PlaceParser word = text == null ? null : PlaceParser.parse(command, "POSITION", text);
        ServerConnection connection = connect();
        TopicPartitions partitions = TopicPartitions.of(connection, topic);
        if (word != null) {
            word.checkAppliesTo(partitions);
        }
        confirmation.askAtPrompt(
                root(),
                "moves the shared cursor of %s forward, so 'walrus get' will never return the skipped entries"
                        .formatted(topic));
        partitions
                .states(connection)
                .forEach(
                        (partition, state) -> {
                            long topicId = word == null ? 0 : word.topicId(state);
                            var at =
                                    (Reply.Place)
                                            connection.call(
                                                    topicId, skip(connection, partition, word));
                            root().note(
                                            "OK "
                                                    + (partitions.isSeveral()
                                                            ? partition + " "
                                                            : "")
                                                    + new Place(at.segment(), at.offset()));
                            if (state.missingSegments().size() > state.givenUpSegments().size()) {
                                root().note(
                                                "Only the shared cursor has moved. If the missing segments will not return, run 'walrus cluster accept-loss' for the other readers.");
                            }
                        });
    }

    private static Command.Skip skip(ServerConnection connection, String topic, PlaceParser word) {
        if (word == null) {
            return new Command.Skip(topic, 0, 0);
        }
        Place place = word.in(connection.client(), topic);
        return new Command.Skip(topic, place.segment(), place.offset());
    }
}
