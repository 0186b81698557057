package io.walrus.cli.entry;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.command.PartitionOption;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.CompressOption;
import io.walrus.cli.connection.FrameLimit;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.input.InputOptions;
import io.walrus.cli.input.Limits;
import io.walrus.cli.input.LineSource;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.Progress;
import io.walrus.cli.output.ShutdownHook;
import io.walrus.cli.retention.DelayWarning;
import io.walrus.cli.retention.KeyWarning;
import io.walrus.client.TopicWriter;
import io.walrus.client.TopicWriterOptions;
import io.walrus.protocol.Command;
import io.walrus.protocol.CommandWriter;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.TopicRecord;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code walrus put TOPIC DATA}, and standard input or a file, one entry a line or all of it as
 * one.
 */
@CommandLine.Command(
        name = "put",
        description = "Append one entry, or one entry per line of a file or standard input.",
        footer = {
            "",
            "A line ends with \\n or \\r\\n, which is not stored. An empty line becomes an empty entry.",
            "A byte-order mark is dropped, and UTF-16 input that starts with one is converted to UTF-8.",
            "In a partitioned topic, an entry goes to the partition of its key. Entries without a key are spread over all partitions.",
        })
public final class PutCommand extends ServerCommand implements Runnable {

    private static final String STANDARD_INPUT = "-";
    private static final int BATCH_MAX = Command.BATCH_ENTRIES_MAX;

    /** Half of what a frame may hold by default, so that a batch and its header fit. */
    private static final int BATCH_BYTES_MAX = LineSource.LINE_BYTES_MAX / 2;

    private static final char REPLACEMENT = '\ufffd';

    @Mixin private InputOptions input;
    @Mixin private RecordOptions options;
    @Mixin private PartitionOption partition;
    @Mixin private CompressOption compress;

    @Mixin private ConditionOptions expected;

    @Parameters(index = "0", paramLabel = "TOPIC", description = TOPIC_OR_PARTITION)
    private String topic;

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "DATA",
            description =
                    "The entry, which is stored as UTF-8, or - to read lines from standard input.")
    private String data;

    @Option(names = "--file", paramLabel = "FILE", description = "Read the input from this file.")
    private Path file;

    @Option(
            names = "--batch",
            paramLabel = "N",
            description =
                    "Send up to N available lines as one request, which is atomic within each partition. Default: 1.")
    private Integer batch;

    @Option(
            names = "--rate",
            paramLabel = "N",
            description = "Send at most N lines per second. Default: unlimited.")
    private Integer rate;

    @Override
    public void run() {
        String name = partition.select(commandLine(), topic);
        if (options.isNull() && isArgument() && data != null) {
            throw usageError("--null stores no value; omit DATA");
        }
        if (data != null ? file != null : file == null && !options.isNull()) {
            throw usageError("put requires exactly one of DATA, - (standard input) or --file FILE");
        }
        checkLineOptions();
        checkNotDamaged(options.typedText());
        if (file != null) {
            putFile(name);
        } else if (STANDARD_INPUT.equals(data)) {
            putAll(name, root().streams().in(), Progress.UNKNOWN_BYTES, "standard input");
        } else if (expected.isGiven()) {
            expected.put(root(), connect(name), name, options.record(dataBytes()));
        } else {
            putOne(root(), connect(name), name, options.record(dataBytes()));
        }
        if (options.hasEnvelope() && root().streams().errIsTerminal()) {
            root().note(
                            "note: --key stores the key inside the value, as a line of JSON. Use --record-key to store it beside the value, where Kafka clients see it.");
        }
    }

    private ServerConnection connect(String name) {
        ServerConnection connection = connect();
        DelayWarning.check(root(), name, options.notBeforeMillis());
        return connection;
    }

    private boolean isArgument() {
        return file == null && !STANDARD_INPUT.equals(data);
    }

    private void checkLineOptions() {
        boolean isArgument = isArgument();
        if ((batch != null || rate != null) && (isArgument || input.isWhole())) {
            throw usageError(
                    "--batch and --rate apply only to lines read from standard input (-) or --file");
        }
        if (compress.isGiven() && (isArgument || input.isWhole())) {
            throw usageError(
                    "--compress applies only to lines read from standard input (-) or --file");
        }
        if (isArgument && input.isGiven()) {
            throw usageError(
                    "--whole, --separator, --encoding and --raw apply only to standard input"
                            + " (-) and --file; DATA is always stored unchanged as one entry");
        }
        if (expected.isGiven() && (batch != null || rate != null || compress.isGiven())) {
            throw usageError(
                    expected.name()
                            + " sends one uncompressed batch; omit --batch, --rate and --compress");
        }
        expected.check(commandLine(), options);
        options.check(commandLine(), isArgument || input.isWhole());
        input.check(commandLine());
        Limits.check(commandLine(), "--batch", batchLines(), 1, BATCH_MAX);
        Limits.checkIfGiven(commandLine(), "--rate", rate, 1, Integer.MAX_VALUE);
    }

    public static void putOne(
            WalrusCommand root, ServerConnection connection, String topic, TopicRecord record) {
        ServerConnection.await(
                record.isPlain()
                        ? connection.client().put(topic, record.payload())
                        : connection.client().appendRecord(topic, record).mapEmpty());
        if (record.key() == null) {
            KeyWarning.check(root, connection, topic);
        }
        root.note("OK");
    }

    private byte[] dataBytes() {
        String text = data == null ? "" : data;
        checkNotDamaged(text);
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private void checkNotDamaged(String argument) {
        boolean isDamaged =
                !root().streams().argumentCharset().equals(StandardCharsets.UTF_8)
                        && argument.indexOf(REPLACEMENT) >= 0;
        if (isDamaged) {
            throw usageError(
                    "the locale's encoding ("
                            + root().streams().argumentCharset()
                            + ") cannot represent this argument; set LC_ALL=C.UTF-8, or read the"
                            + " entry from standard input with 'walrus put TOPIC -'");
        }
    }

    private void putFile(String name) {
        try (InputStream in = Files.newInputStream(file)) {
            putAll(name, in, Files.size(file), file.toString());
        } catch (NoSuchFileException missing) {
            throw CliFailure.misused("no such file: " + file);
        } catch (IOException failure) {
            throw CliFailure.refused("cannot read " + file + ": " + failure.getMessage());
        }
    }

    private RateLimiter pace() {
        return rate == null
                ? RateLimiter.UNLIMITED
                : new RateLimiter(rate, System::nanoTime, LockSupport::parkNanos);
    }

    private void putAll(String name, InputStream in, long sizeBytes, String source) {
        ServerConnection connection = connect(name);
        if (expected.isGiven()) {
            expected.putAll(root(), connection, name, bytesMax -> readBatch(in, bytesMax, source));
        } else if (input.isWhole()) {
            putWhole(connection, name, in, source);
        } else if (compress.isGiven()) {
            try (ServerConnection compressing = connection.with(compress)) {
                putLines(compressing, name, in, sizeBytes, source);
            }
        } else {
            putLines(connection, name, in, sizeBytes, source);
        }
    }

    private void putWhole(ServerConnection connection, String name, InputStream in, String source) {
        Buffer bytes = read(in, connection.frameLimit().bytesMax(), source);
        TopicRecord entry = options.record(bytes.getBytes());
        Command request =
                entry.isPlain()
                        ? new Command.Put(name, entry.payload())
                        : new RecordCommand.Append(
                                name, 0, 0, 0, List.of(RecordFormat.encode(entry)));
        if (CommandWriter.bodyBytesMax(request) <= connection.frameLimit().bytesMax()) {
            putOne(root(), connection, name, entry);
            return;
        }
        // Only an entry beyond the default limit is worth asking the server for its own.
        FrameLimit limit = connection.askFrameLimit();
        bytes.appendBuffer(read(in, Math.max(0, limit.bytesMax() + 1 - bytes.length()), source));
        checkEntryFits(bytes, limit.bytesMax(), source);
        try (ServerConnection wider = connection.withLimit(limit)) {
            putOne(root(), wider, name, options.record(bytes.getBytes()));
        }
    }

    private List<TopicRecord> readBatch(InputStream in, int bytesMax, String source) {
        if (input.isWhole()) {
            Buffer bytes = read(in, bytesMax + 1, source);
            checkEntryFits(bytes, bytesMax, source);
            return List.of(options.record(bytes.getBytes()));
        }
        try {
            return expected.batchOf(input.lines(in, root()::note), options, bytesMax);
        } catch (IOException failure) {
            throw unreadable(source, failure);
        }
    }

    private static void checkEntryFits(Buffer entry, int bytesMax, String source) {
        if (entry.length() > bytesMax) {
            throw CliFailure.refused(
                    "%s exceeds the limit of %d bytes per entry; nothing was sent"
                            .formatted(source, bytesMax));
        }
    }

    private static Buffer read(InputStream in, int bytesMax, String source) {
        try {
            return Buffer.buffer(in.readNBytes(bytesMax));
        } catch (IOException failure) {
            throw unreadable(source, failure);
        }
    }

    private static CliFailure unreadable(String source, IOException failure) {
        return CliFailure.refused(
                "cannot read " + source + ": " + failure.getMessage() + "; nothing was sent");
    }

    private void putLines(
            ServerConnection connection,
            String name,
            InputStream in,
            long sizeBytes,
            String source) {
        var tally = new PutTally();
        // The writer must send a batch only when it is complete or flushed, because a batch is
        // atomic.
        var batches =
                new TopicWriterOptions()
                        .setBatchEntriesMax(batchLines())
                        .setBatchBytesMax(BATCH_BYTES_MAX)
                        .setQueueBytesMax(Integer.MAX_VALUE)
                        .setLingerMillis(Integer.MAX_VALUE);
        TopicWriter writer = connection.client().writer(name, batches);
        var atSignal = new ShutdownHook(() -> root().note(tally.toString()), 0);
        try (Progress progress = Progress.ofInput(root().streams(), "put", sizeBytes)) {
            LineSource lines = input.lines(in, root()::note);
            Optional<String> invalid;
            try {
                invalid = write(lines, writer, tally, progress);
            } finally {
                ServerConnection.await(writer.end().otherwiseEmpty());
            }
            tally.check();
            if (invalid.isPresent()) {
                throw CliFailure.refused(
                        tally + "; line " + lines.lineNumber() + ": " + invalid.get());
            }
        } catch (IOException failure) {
            throw CliFailure.refused(
                    "cannot read " + source + ": " + failure.getMessage() + "; " + tally);
        } finally {
            atSignal.close();
        }
        if (!options.hasRecordKey()) {
            KeyWarning.check(root(), connection, name);
        }
        root().note(tally.toString());
    }

    /** Writes lines until one fails, and returns what is wrong with the last if it is invalid. */
    private Optional<String> write(
            LineSource lines, TopicWriter writer, PutTally tally, Progress progress)
            throws IOException {
        var gathered = new Batch(writer);
        for (byte[] line = lines.next(); line != null; line = lines.next()) {
            if (options.skips(line)) {
                tally.skipped();
            } else {
                TopicRecord record;
                try {
                    record = options.record(line);
                } catch (IllegalArgumentException invalid) {
                    return Optional.of(invalid.getMessage());
                }
                int bytes =
                        (record.isPlain() ? record.payload() : RecordFormat.encode(record))
                                .length();
                gathered.add(bytes);
                if (!tally.trySend(bytes)) {
                    break;
                }
                long number = lines.lineNumber();
                int inputBytes = line.length + 1;
                writer.writeRecord(record)
                        .onComplete(
                                done -> {
                                    tally.settled(number, bytes, done.cause());
                                    progress.step(inputBytes);
                                });
            }
            if (gathered.isFull() || !lines.hasMoreNow()) {
                gathered.send();
            }
        }
        return Optional.empty();
    }

    /**
     * Counts the lines that the writer has gathered, so that the rate applies to whole requests.
     */
    private final class Batch {
        private final TopicWriter writer;
        private final RateLimiter pace = pace();
        private int lines;
        private int bytes;

        Batch(TopicWriter writer) {
            this.writer = writer;
        }

        /** Makes room for a line. The first line of a batch waits until the rate allows it. */
        void add(int lineBytes) {
            if (bytes + Integer.BYTES + lineBytes > BATCH_BYTES_MAX) {
                send();
            }
            if (lines == 0) {
                pace.await(0);
            }
            lines++;
            bytes += Integer.BYTES + lineBytes;
        }

        boolean isFull() {
            return lines == batchLines();
        }

        void send() {
            if (lines > 0) {
                writer.flush();
                pace.await(lines);
                lines = 0;
                bytes = 0;
            }
        }
    }

    private int batchLines() {
        return batch == null ? 1 : batch;
    }
}
