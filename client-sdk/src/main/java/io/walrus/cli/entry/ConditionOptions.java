package io.walrus.cli.entry;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.CompressOption;
import io.walrus.cli.connection.FrameLimit;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.input.Limits;
import io.walrus.cli.input.LineSource;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.retention.KeyWarning;
import io.walrus.client.KeyedEntry;
import io.walrus.client.WalrusClient;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Partitioner;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.TopicName;
import io.walrus.protocol.TopicRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** The options with which {@code put} sends the whole input as one conditional append. */
public final class ConditionOptions {

    @Option(
            names = "--expect-offset",
            paramLabel = "N",
            description =
                    "Store the input as one atomic batch, and only if the partition ends at topic offset N. A key chooses the partition. Print the new end.")
    private @Nullable Long offset;

    @Option(
            names = "--if-unchanged-since",
            paramLabel = "OFFSET",
            description =
                    "Store the input as one atomic batch, and only if its record key has no record at or after this topic offset. Print the offset for the next condition.")
    private @Nullable Long since;

    public boolean isGiven() {
        return offset != null || since != null;
    }

    /** Returns the name of the option that was given. */
    String name() {
        return since == null ? "--expect-offset" : "--if-unchanged-since";
    }

    public void check(CommandLine command, RecordOptions records) {
        if (offset != null && since != null) {
            throw new CommandLine.ParameterException(
                    command, "use either --expect-offset or --if-unchanged-since, not both");
        }
        Limits.checkIfGiven(command, name(), since == null ? offset : since, 0, Long.MAX_VALUE);
        if (since != null && !records.hasRecordKey()) {
            throw new CommandLine.ParameterException(
                    command, "--if-unchanged-since needs a key; add --record-key KEY");
        }
    }

    /** Appends one record. */
    public void put(
            WalrusCommand root, ServerConnection connection, String name, TopicRecord record) {
        putAll(root, connection, name, bytesMax -> List.of(record));
    }

    /**
     * @param input reads the records, given the server's limit for a request in bytes
     */
    void putAll(
            WalrusCommand root,
            ServerConnection connection,
            String name,
            IntFunction<List<TopicRecord>> input) {
        FrameLimit limit = connection.askFrameLimit();
        List<TopicRecord> records = input.apply(limit.bytesMax());
        try (ServerConnection resending = connection.resending(limit, new CompressOption())) {
            long end = ServerConnection.await(append(resending.client(), name, records));
            root.writeLine(Long.toString(end));
            root.flush();
        }
        if (records.get(0).key() == null) {
            KeyWarning.check(root, connection, name);
        }
    }

    private Future<Long> append(WalrusClient client, String name, List<TopicRecord> records) {
        if (since == null) {
            return client.appendIfAt(
                    partitionOf(client, name, records), Objects.requireNonNull(offset), records);
        }
        Buffer key = records.get(0).key();
        if (key == null || !records.stream().allMatch(record -> key.equals(record.key()))) {
            throw notSent(
                    "--if-unchanged-since checks one key, so all lines must have the same key");
        }
        return client.appendIfUnchanged(name, key, since, records);
    }

    /**
     * Returns the partition of the records' keys, unless the name needs no choice or they have
     * none.
     */
    private static String partitionOf(WalrusClient client, String name, List<TopicRecord> records) {
        List<Buffer> keys =
                records.stream().map(KeyedEntry::keyOf).filter(Objects::nonNull).toList();
        if (TopicName.hasPartition(name) || keys.isEmpty()) {
            return name;
        }
        int count = ServerConnection.await(client.partitions(name));
        List<Integer> indexes =
                keys.stream().map(key -> Partitioner.ofKey(key, count)).distinct().toList();
        if (indexes.size() > 1) {
            throw notSent(
                    "--expect-offset checks one partition, but the keys belong to %s; send each key separately"
                            .formatted(indexes.size()));
        }
        return count == 1 ? name : new Partition(name, indexes.get(0)).name();
    }

    /** Reads all lines, and fails unless they make one batch. */
    List<TopicRecord> batchOf(LineSource lines, RecordOptions options, int bytesMax)
            throws IOException {
        var records = new ArrayList<TopicRecord>();
        long bytes = 0;
        for (byte[] line = lines.next(); line != null; line = lines.next()) {
            if (options.skips(line)) {
                continue;
            }
            try {
                records.add(options.record(line));
            } catch (IllegalArgumentException invalid) {
                throw notSent("line " + lines.lineNumber() + ": " + invalid.getMessage());
            }
            bytes += line.length;
            if (bytes > bytesMax || records.size() > RecordCommand.BATCH_RECORDS_MAX) {
                throw notSent(
                        "%s sends one batch of at most %d lines and %d bytes, which line %d exceeds"
                                .formatted(
                                        name(),
                                        RecordCommand.BATCH_RECORDS_MAX,
                                        bytesMax,
                                        lines.lineNumber()));
            }
        }
        if (records.isEmpty()) {
            throw notSent(name() + " needs at least one entry, but the input has none");
        }
        return records;
    }

    private static CliFailure notSent(String why) {
        return CliFailure.refused(why + "; nothing was sent");
    }
}
