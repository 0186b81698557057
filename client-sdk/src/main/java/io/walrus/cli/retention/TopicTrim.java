package io.walrus.cli.retention;

import io.walrus.cli.command.ChangeOptions;
import io.walrus.cli.command.PartitionOption;
import io.walrus.cli.command.PlaceParser;
import io.walrus.cli.command.Preview;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.OpenTransaction;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.connection.TopicStates;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.EntryWriter;
import io.walrus.client.OffsetRange;
import io.walrus.protocol.ReadableEntries;
import io.walrus.protocol.RecordCommand;
import io.walrus.report.Consequences;
import io.walrus.report.EntryCount;
import io.walrus.report.TopicState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The arguments and the work that {@code topic trim} and {@code topic purge} share. */
final class TopicTrim {
    @Mixin private PartitionOption partition;

    @Parameters(index = "0", paramLabel = "TOPIC", description = ServerCommand.TOPIC_OR_PARTITION)
    private String topic;

    @Mixin private ChangeOptions review;

    /** What is removed from one partition. */
    private record Cut(String name, long topicId, long offset, boolean isNeeded, EntryCount count) {
        String text() {
            return (count.isExact() ? "" : "at most ")
                    + "%s before offset %d of %s"
                            .formatted(EntryWriter.counted(count.entries()), offset, name);
        }
    }

    /**
     * @param removed describes the removed entries, given the name of the topic
     */
    void run(ServerCommand command, PlaceParser place, UnaryOperator<String> removed) {
        String name = partition.select(command.commandLine(), topic);
        WalrusCommand root = command.root();
        if (!review.isDryRun()) {
            review.confirmation()
                    .requireOfScript(command.spec(), "permanently removes " + removed.apply(name));
        }

        ServerConnection connection = command.connect();
        List<Cut> cuts = plan(root, connection, TopicPartitions.of(connection, name), place);
        List<Cut> needed = cuts.stream().filter(Cut::isNeeded).toList();
        if (!needed.isEmpty()) {
            // All partitions have the same settings, and so lose the same guarantees.
            var first = new RecordCommand.Trim(needed.get(0).name(), needed.get(0).offset());
            ChangeOptions.warn(root, Preview.of(connection, first).sideEffects());
            review.confirm(
                    root,
                    needed.stream().map(cut -> "This permanently removes " + cut.text() + "."));
        }
        for (Cut cut : cuts) {
            if (review.isDryRun()) {
                root.writeLine("would remove " + cut.text());
                continue;
            }
            if (cut.isNeeded()) {
                connection.call(cut.topicId(), new RecordCommand.Trim(cut.name(), cut.offset()));
            }
            root.note("OK: removed " + cut.text());
        }
    }

    /** Looks up every partition first, so that a failed look-up removes nothing. */
    private static List<Cut> plan(
            WalrusCommand root,
            ServerConnection connection,
            TopicPartitions partitions,
            PlaceParser place) {
        place.checkAppliesTo(partitions);
        var cuts = new ArrayList<Cut>();
        partitions
                .states(connection)
                .forEach(
                        (name, state) -> {
                            long offset = place.offsetIn(connection.client(), name, state);
                            OffsetRange range =
                                    ServerConnection.await(connection.client().offsets(name));
                            if (offset > range.end()) {
                                throw CliFailure.refused(
                                        "the offset must not be beyond the end of %s, which is %d, got %d; nothing was removed"
                                                .formatted(name, range.end(), offset));
                            }
                            Optional<OpenTransaction> open =
                                    limitOf(connection, name, state, offset);
                            if (open.isPresent()) {
                                root.note(open.get().note());
                                offset = open.get().offset();
                            }
                            cuts.add(
                                    new Cut(
                                            name,
                                            state.topicId(),
                                            offset,
                                            offset > range.start(),
                                            count(connection, name, state, range.start(), offset)));
                        });
        return cuts;
    }

    /** Asks where the node would stop. One of an earlier release leaves that to its client. */
    private static Optional<OpenTransaction> limitOf(
            ServerConnection connection, String name, TopicState state, long offset) {
        if (!state.hasMarkers()) {
            return Optional.empty();
        }
        Consequences preview =
                Preview.of(connection, new RecordCommand.Trim(name, offset)).report();
        if (preview.trimOffset().isEmpty()) {
            return OpenTransaction.in(connection, name, state)
                    .filter(open -> open.offset() <= offset);
        }
        long limit = preview.trimOffset().getAsLong();
        return preview.openTransaction().stream()
                .mapToObj(number -> new OpenTransaction(name, number, limit))
                .findFirst();
    }

    private static EntryCount count(
            ServerConnection connection, String name, TopicState state, long start, long end) {
        ReadableEntries range =
                TopicStates.readable(state, TopicStates.start(state)).withOffsets(start, end);
        return ServerConnection.await(TopicStates.count(connection, name, state, range, start));
    }
}
