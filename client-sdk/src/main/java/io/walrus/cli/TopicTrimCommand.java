package io.walrus.cli;

import io.walrus.client.OffsetRange;
import io.walrus.protocol.RecordCommand;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code walrus topic trim TOPIC PLACE}. */
@CommandLine.Command(
        name = "trim",
        description = "Permanently remove the entries of a topic that precede a place.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "Entries are removed even if a cursor or a group has not read them. The remaining entries keep their offsets."
        })
final class TopicTrimCommand implements Runnable {

    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;
    @Mixin private PartitionOption partition;

    @Parameters(
            index = "0",
            paramLabel = "TOPIC",
            description = "The name of the topic, or one of its partitions, as in orders@2.")
    private String topic;

    @Parameters(
            index = "1",
            paramLabel = "PLACE",
            description =
                    "The first entry to keep: offset:N, SEGMENT:OFFSET, a time such as -7d, or end to keep none.")
    private String text;

    @Option(
            names = "--yes",
            description =
                    "Confirm the removal, which cannot be undone. This option or --dry-run is required.")
    private boolean isConfirmed;

    @Option(
            names = "--dry-run",
            description = "Show what would be removed now, without changing anything.")
    private boolean isTrial;

    /** What is removed from one partition. */
    private record Cut(String name, long topicId, long offset, long entries) {
        String text() {
            return "%s before offset %d of %s"
                    .formatted(EntryWriter.counted(entries), offset, name);
        }
    }

    @Override
    public void run() {
        CommandLine command = spec.commandLine();
        String name = partition.select(command, topic);
        if (text.strip().matches("[0-9]+")) {
            // Elsewhere ten digits are Unix time, which would remove far more than the offset that
            // was meant.
            throw new CommandLine.ParameterException(
                    command,
                    "PLACE must not be a bare number, got %s; write offset:%s for a topic offset, or @%s for Unix time"
                            .formatted(text, text, text));
        }
        PlaceParser place = PlaceParser.parse(command, "PLACE", text);
        if (!isConfirmed && !isTrial) {
            throw new CommandLine.ParameterException(
                    command,
                    "this permanently removes the entries of %s before %s; add --yes to confirm, or --dry-run to count them"
                            .formatted(name, text));
        }
        WalrusCommand root = WalrusCommand.rootOf(spec);
        ServerConnection connection = root.connect(command, server);
        for (Cut cut : plan(connection, TopicPartitions.of(connection, name), place)) {
            if (isTrial) {
                root.writeLine("would remove " + cut.text());
                continue;
            }
            if (cut.entries() > 0) {
                connection.call(cut.topicId(), new RecordCommand.Trim(cut.name(), cut.offset()));
            }
            root.note("OK: removed " + cut.text());
        }
    }

    /** Looks up every partition first, so that a failed look-up removes nothing. */
    private static List<Cut> plan(
            ServerConnection connection, TopicPartitions partitions, PlaceParser place) {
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
                                throw new CliFailure(
                                        ExitCode.REFUSED,
                                        "the offset must not be beyond the end of %s, which is %d, got %d; nothing was removed"
                                                .formatted(name, range.end(), offset));
                            }
                            cuts.add(
                                    new Cut(
                                            name,
                                            TopicPartitions.idIn(state),
                                            offset,
                                            Math.max(0, offset - range.start())));
                        });
        return cuts;
    }
}
