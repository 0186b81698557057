package io.walrus.cli.entry;

import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.CompressOption;
import io.walrus.cli.connection.FrameLimit;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.input.LineSource;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.ExitCode;
import io.walrus.cli.retention.KeyWarning;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.TopicRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** {@code put --expect-offset}, which sends the whole input as one conditional append. */
public final class ExpectOffsetOption {

    @Option(
            names = "--expect-offset",
            paramLabel = "N",
            description =
                    "Store the input as one atomic batch, and only if the partition ends at topic offset N. Print the new end.")
    private @Nullable Long offset;

    public boolean isGiven() {
        return offset != null;
    }

    public void check(CommandLine command) {
        if (offset != null && offset < 0) {
            throw new CommandLine.ParameterException(
                    command, "--expect-offset must be at least 0, got " + offset);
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
        FrameLimit limit = FrameLimit.of(connection.ask(new Command.Hello()));
        List<TopicRecord> records = input.apply(limit.bytesMax());
        try (ServerConnection resending = connection.resending(limit, new CompressOption())) {
            long end =
                    ServerConnection.await(
                            resending
                                    .client()
                                    .appendIfAt(name, Objects.requireNonNull(offset), records));
            root.writeLine(Long.toString(end));
            root.flush();
        }
        if (records.get(0).key() == null) {
            KeyWarning.check(root, connection, name);
        }
    }

    /** Reads all lines, and fails unless they make one batch. */
    static List<TopicRecord> batchOf(LineSource lines, RecordOptions options, int bytesMax)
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
                        "--expect-offset sends one batch of at most %d lines and %d bytes, which line %d exceeds"
                                .formatted(
                                        RecordCommand.BATCH_RECORDS_MAX,
                                        bytesMax,
                                        lines.lineNumber()));
            }
        }
        if (records.isEmpty()) {
            throw notSent("--expect-offset needs at least one entry, but the input has none");
        }
        return records;
    }

    private static CliFailure notSent(String why) {
        return new CliFailure(ExitCode.REFUSED, why + "; nothing was sent");
    }
}
