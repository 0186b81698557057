package io.walrus.cli.entry;

import io.walrus.cli.command.OutputOptions;
import io.walrus.cli.command.PartitionOption;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.EntryQueue;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.input.Limits;
import io.walrus.cli.output.EntryLine;
import io.walrus.client.Entry;
import io.walrus.client.Place;
import io.walrus.protocol.Command;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code walrus fetch TOPIC SEGMENT OFFSET}, and {@code walrus fetch TOPIC --offset N}. */
@CommandLine.Command(
        name = "fetch",
        description = "Print the entry at a topic offset, without moving a cursor.",
        customSynopsis = "walrus fetch [OPTIONS] --offset=N TOPIC")
public final class FetchCommand extends ServerCommand implements Runnable {

    @Mixin private OutputOptions output;
    @Mixin private PartitionOption partition;

    @Parameters(index = "0", paramLabel = "TOPIC", description = TOPIC_OR_PARTITION)
    private String topic;

    @Parameters(index = "1", arity = "0..1", paramLabel = "SEGMENT", hidden = true)
    private Integer segment;

    @Parameters(index = "2", arity = "0..1", paramLabel = "OFFSET", hidden = true)
    private Long offset;

    @Option(
            names = "--offset",
            paramLabel = "N",
            description = "The entry's topic offset, starting at 0.")
    private Long topicOffset;

    @Override
    public void run() {
        CommandLine command = commandLine();
        String name = partition.select(command, topic);
        output.check(command);
        check(command, name);
        ServerConnection connection = connect();
        if (topicOffset != null || output.needsRecords()) {
            fetchRecord(connection, name);
            return;
        }
        Reply reply = connection.ask(new Command.Fetch(name, segment, offset));
        if (reply instanceof Reply.Err err) {
            if (Partition.countInRefusal(err.code(), err.message()).isPresent()) {
                TopicPartitions.of(connection, name).requireOne(position());
            }
            throw ServerConnection.refused(err);
        }
        // At a hole, the node returns the next entry.
        if (reply instanceof Reply.Fetched fetched && fetched.nextOffset() <= offset + 1) {
            output.print(root(), fetched.payload());
            root().flush();
            root().note("next offset: " + fetched.nextOffset());
        } else {
            noteEmpty(name);
        }
    }

    private void check(CommandLine command, String name) {
        if (topicOffset == null ? offset == null : segment != null) {
            throw new CommandLine.ParameterException(
                    command,
                    topicOffset == null
                            ? "fetch requires a topic offset: fetch TOPIC --offset N"
                            : "--offset cannot be combined with SEGMENT and OFFSET");
        }
        if (topicOffset != null) {
            Limits.check(command, "--offset", topicOffset, 0, Long.MAX_VALUE);
            return;
        }
        Limits.checked(command, "", () -> new Command.Fetch(name, segment, offset));
    }

    private void fetchRecord(ServerConnection connection, String name) {
        TopicPartitions partitions = TopicPartitions.of(connection, name);
        partitions.requireOne(position());
        Place place =
                topicOffset == null
                        ? new Place(segment, offset)
                        : ServerConnection.await(connection.client().locate(name, topicOffset));
        Optional<Entry> found =
                EntryQueue.entryAt(connection.client(), name, partitions.state().topicId(), place)
                        .filter(entry -> topicOffset == null || entry.topicOffset() <= topicOffset);
        if (found.isEmpty()) {
            // A read skips removed entries, whereas FETCH fails with the reason.
            connection.call(new Command.Fetch(name, place.segment(), place.offset()));
            noteEmpty(name);
            return;
        }
        output.print(
                root(), EntryLine.of(place, found.get().stored(), TopicPartitions.numberIn(name)));
        root().flush();
        root().note("next offset: " + ((topicOffset == null ? offset : topicOffset) + 1));
    }

    private String position() {
        return topicOffset == null ? segment + ":" + offset : "offset " + topicOffset;
    }

    private void noteEmpty(String name) {
        root().note("EMPTY: " + name + " has no entry at " + position());
    }
}
