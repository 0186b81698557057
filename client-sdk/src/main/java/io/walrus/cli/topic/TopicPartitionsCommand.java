package io.walrus.cli.topic;

import static io.walrus.cli.output.EntryWriter.counted;

import io.vertx.core.json.JsonArray;
import io.walrus.cli.command.ChangeOptions;
import io.walrus.cli.command.Preview;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.connection.TopicStates;
import io.walrus.cli.input.Limits;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.FormatOption;
import io.walrus.cli.output.TextTable;
import io.walrus.client.OffsetRange;
import io.walrus.protocol.Partition;
import io.walrus.protocol.RecordCommand;
import io.walrus.report.ReportJson;
import io.walrus.report.ReportJson.OmitEmpty;
import io.walrus.text.JsonText;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code walrus topic partitions TOPIC [N]}. */
@CommandLine.Command(
        name = "partitions",
        description =
                "Show a topic's partitions with their leaders and offsets, or add partitions.",
        footer = {
            "",
            "Partitions cannot be removed. Adding some moves no entries, but changes the partition of most keys,"
                    + " so a key's new entries may be read before its older ones."
        })
final class TopicPartitionsCommand extends ServerCommand implements Runnable {

    @Mixin private ChangeOptions review;

    @Parameters(index = "0", paramLabel = "TOPIC", description = "The name of the topic.")
    private String topic;

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "N",
            description = "The new total number of partitions, up to 10000.")
    private @Nullable Integer count;

    @Mixin private FormatOption output;

    @Override
    public void run() {
        WalrusCommand root = root();
        String name = WalrusCommand.topic(commandLine(), topic);
        Limits.checkIfGiven(commandLine(), "N", count, 1, Partition.COUNT_MAX);
        ServerConnection connection = connect();
        TopicPartitions partitions = TopicPartitions.of(connection, name);
        if (count == null) {
            List<Row> rows = describe(connection, partitions);
            root.writeLine(
                    output.isJson()
                            ? JsonText.encode(
                                    new JsonArray(rows.stream().map(ReportJson::write).toList()))
                            : table(rows));
        } else if (count < partitions.count()) {
            throw CliFailure.refused(
                    "%s has %d partitions, and they cannot be removed. For fewer, export the topic and import it into a new one with --repartition"
                            .formatted(name, partitions.count()));
        } else if (count == partitions.count()) {
            root.note("OK: %s already has %s.".formatted(name, counted(count, "partition")));
        } else if (review.allows(
                root, Preview.of(connection, new RecordCommand.Partitions(name, count)))) {
            connection.call(
                    partitions.state().topicId(), new RecordCommand.Partitions(name, count));
            root.note(
                    "OK: %s now has %d partitions instead of %d. Existing entries stay where they are, but most keys now map to a different partition."
                            .formatted(name, count, partitions.count()));
        }
    }

    /** The offsets are null if the leader does not report them. */
    private record Row(
            int partition,
            int leader,
            @OmitEmpty @Nullable Long start,
            @OmitEmpty @Nullable Long end,
            @OmitEmpty @Nullable Long entries) {
        static Row of(String name, int leader, @Nullable OffsetRange range) {
            int index = Partition.of(name).index();
            return range == null
                    ? new Row(index, leader, null, null, null)
                    : new Row(
                            index, leader, range.start(), range.end(), range.end() - range.start());
        }
    }

    private static List<Row> describe(ServerConnection connection, TopicPartitions partitions) {
        Map<String, OffsetRange> ranges = TopicStates.offsets(connection, partitions.names());
        return partitions.states(connection).entrySet().stream()
                .map(
                        one ->
                                Row.of(
                                        one.getKey(),
                                        one.getValue().leaderNode(),
                                        ranges.get(one.getKey())))
                .toList();
    }

    private static String table(List<Row> rows) {
        TextTable table =
                new TextTable()
                        .numbers("PARTITION")
                        .numbers("LEADER")
                        .numbers("START")
                        .numbers("END")
                        .numbers("ENTRIES");
        rows.forEach(row -> table.row(row.partition, row.leader, row.start, row.end, row.entries));
        return table.text();
    }
}
