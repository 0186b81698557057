package io.walrus.cli.transfer;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.connection.FrameLimit;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.input.LineSource;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.EntryLine;
import io.walrus.cli.output.EntryWriter;
import io.walrus.cli.retention.DelayWarning;
import io.walrus.cli.retention.KeyWarning;
import io.walrus.cli.transfer.ImportProgress.Position;
import io.walrus.cli.transfer.ImportProgress.Routing;
import io.walrus.client.AppendId;
import io.walrus.internal.PartitionGrowth;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Partitioner;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.TopicRecord;
import io.walrus.report.TopicState;
import io.walrus.text.JsonText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.zip.CRC32C;

/**
 * Appends the entries of a file's lines in batches, and notes before each how far it has come.
 * After an interruption the batch that was sent last is sent again as it was, and stored once. A
 * batch takes one request for each partition that it has entries for.
 */
final class TopicImport {

    private static final int BATCH_ENTRIES = 1_000;
    private static final int BATCH_BYTES = 256 << 10;
    private static final int WARNINGS_MAX = 20;

    /** One partition, with its id and its open segment when the import began. */
    private record Target(String name, long topicId, int openSegment) {
        Target(Map.Entry<String, TopicState> state) {
            this(state.getKey(), state.getValue().topicId(), state.getValue().currentSegment());
        }
    }

    /** How the entries get their partitions. */
    record Placement(boolean repartitions, boolean keepsGrowth) {}

    private final ServerConnection connection;
    private final Placement placement;
    private List<Target> targets;
    private PartitionGrowth growth;
    private boolean hasWarnedOfGrowth;

    private final FrameLimit limit;
    private final String source;
    private final Path file;
    private final DelayWarning delays;
    private final Consumer<String> notes;
    private final Set<String> ignoredFields = new HashSet<>();
    private final CRC32C checksum = new CRC32C();

    /** Whether an entry without a key still needs its warning. */
    private boolean expectsKeys;

    private final Map<Integer, List<TopicRecord>> batch = new TreeMap<>();
    private int batchEntries;
    private int batchBytes;

    /** How many entries the batch had that an earlier run sent last; 0: that is not known. */
    private int sentBefore;

    /** Read by the thread that tells it at a signal. */
    private volatile ImportProgress progress;

    private volatile boolean isComplete;

    /**
     * @param source the file's name for messages
     * @param file keeps the progress; null: nothing does
     */
    TopicImport(
            ServerConnection connection,
            TopicPartitions partitions,
            Placement placement,
            String source,
            Path file,
            DelayWarning delays,
            Consumer<String> notes)
            throws IOException {
        String topic = partitions.name();
        this.connection = connection;
        this.placement = placement;
        this.targets = targetsOf(connection, partitions);
        this.growth = partitions.growth();
        Target first = targets.get(0);
        this.limit = connection.frameLimit();
        this.source = source;
        this.file = file;
        this.delays = delays;
        this.expectsKeys = partitions.state().isCompacted();
        this.notes = notes;
        if (file == null || !Files.exists(file)) {
            progress = ImportProgress.start(topic, first.topicId(), routing(), first.openSegment());
        } else {
            progress = ImportProgress.read(file);
            if (!progress.topic().equals(topic)
                    || progress.topicId() != first.topicId()
                    || progress.routing().partitions() > targets.size()) {
                throw CliFailure.misused(
                        ("%s records an import into topic %s, which is a different topic or has"
                                        + " been recreated; remove the file to import from the first line")
                                .formatted(file, progress.topic()));
            }
            sentBefore = progress.sent();
        }
    }

    private static List<Target> targetsOf(ServerConnection connection, TopicPartitions partitions) {
        return partitions.states(connection).entrySet().stream().map(Target::new).toList();
    }

    private Routing routing() {
        return new Routing(targets.size(), placement.repartitions());
    }

    void readAll(LineSource lines) throws IOException {
        skipStored(lines);
        while (true) {
            byte[] line;
            try {
                line = lines.next();
            } catch (IOException broken) {
                store(lines.lineNumber());
                throw failed(lines.lineNumber() + 1, broken.getMessage());
            }
            if (line == null) {
                break;
            }
            add(line, lines);
        }
        store(lines.lineNumber());
        isComplete = true;
        if (file != null) {
            Files.deleteIfExists(file);
        }
    }

    private void skipStored(LineSource lines) throws IOException {
        while (lines.lineNumber() < progress.lines()) {
            byte[] line = lines.next();
            if (line == null) {
                break;
            }
            count(line);
        }
        if (lines.lineNumber() < progress.lines() || checksum.getValue() != progress.checksum()) {
            throw changed(progress.lines());
        }
    }

    private CliFailure changed(long lines) {
        return CliFailure.misused(
                "the first %,d lines of %s have changed since they were sent; remove %s to import from the first line"
                        .formatted(lines, source, file));
    }

    private void count(byte[] line) {
        checksum.update(line);
        checksum.update('\n');
    }

    private void add(byte[] line, LineSource lines) throws IOException {
        long before = lines.lineNumber() - 1;
        if (!EntryLine.isBlank(line)) {

            try {
                EntryLine entry =
                        EntryLineParser.parse(line, (field, why) -> warn(before + 1, field, why));
                TopicRecord record = entry.record();
                delays.check(record.notBeforeMillis());
                if (expectsKeys && record.key() == null) {
                    expectsKeys = false;
                    notes.accept(KeyWarning.text(progress.topic()));
                }
                limit.check(progress.topic(), record);
                // A plain entry gains a byte of flags if its batch also has records.
                int bytes =
                        record.isPlain()
                                ? 1 + record.payload().length()
                                : RecordFormat.encode(record).length();
                if (isFullBefore(bytes)) {
                    store(before);
                }
                if (placement.keepsGrowth() && entry.partitions() > targets.size()) {
                    store(before);
                    growTo(entry.partitions());
                }
                int partition =
                        routingOfBatch()
                                .partitionOf(
                                        entry, progress.entries() + batchEntries, progress.topic());
                warnIfHidden(entry, partition, before + 1);
                batch.computeIfAbsent(partition, first -> new ArrayList<>()).add(record);
                batchEntries++;
                batchBytes += Integer.BYTES + bytes;
            } catch (IllegalArgumentException wrong) {
                store(before);
                String cut =
                        lines.isEnded()
                                ? ""
                                : " (this line has no line ending, so the input may be truncated)";
                throw failed(before + 1, wrong.getMessage() + cut);
            }
        }
        count(line);
    }

    /** Each leader must know of the growth before it gets the entries that came after it. */
    private void growTo(int count) {
        String topic = progress.topic();
        try {
            connection.call(new RecordCommand.Partitions(topic, count));
            for (int index = 0; index < targets.size(); index++) {
                var settle = new RecordCommand.Settle(new Partition(topic, index).name(), count);
                connection.retry(() -> connection.client().send(settle));
            }
            TopicPartitions grown = TopicPartitions.of(connection, topic);
            targets = targetsOf(connection, grown);
            growth = grown.growth();
        } catch (CliFailure failure) {
            throw failure.followedBy(account());
        }
    }

    private void warnIfHidden(EntryLine entry, int partition, long line) {
        Buffer key = entry.record().key();
        if (hasWarnedOfGrowth || key == null || entry.partitions() == 0) {
            return;
        }
        if (Partitioner.ofKey(key, entry.partitions()) == partition
                && !growth.hasBeenIn(partition, key.getBytes())) {
            hasWarnedOfGrowth = true;
            notes.accept(
                    ("warning: %s, line %d: the entry was appended when its topic had %d partitions, but %s has %d, so reads by key will not find it. "
                                    + "To keep every key's history whole, import with --repartition, or with --keep-growth into a new topic that has one partition")
                            .formatted(
                                    source,
                                    line,
                                    entry.partitions(),
                                    progress.topic(),
                                    targets.size()));
        }
    }

    /** Reports a field that is not imported, on the first line that has it. */
    private void warn(long line, String field, Supplier<String> reason) {
        if (ignoredFields.size() > WARNINGS_MAX || !ignoredFields.add(field)) {
            return;
        }
        notes.accept(
                ignoredFields.size() > WARNINGS_MAX
                        ? "warning: more fields are ignored, and are not listed"
                        : "warning: %s, line %d: ignoring the field %s, because %s"
                                .formatted(source, line, JsonText.encode(field), reason.get()));
    }

    /** A batch that is sent again is split as before, even if the topic has gained partitions. */
    private Routing routingOfBatch() {
        return sentBefore > 0 ? progress.routing() : routing();
    }

    private boolean isFullBefore(int entryBytes) {
        int bytesMax = Math.min(BATCH_BYTES, limit.batchBytesMax());
        return sentBefore > 0
                ? batchEntries == sentBefore
                : batchEntries == BATCH_ENTRIES
                        || batchEntries > 0 && batchBytes + entryBytes > bytesMax;
    }

    private void store(long lines) throws IOException {
        if (sentBefore > 0 && batchEntries != sentBefore) {
            throw changed(progress.lines() + sentBefore);
        }
        if (batch.isEmpty()) {
            return;
        }
        var positions = new HashMap<>(progress.positions());
        for (int partition : batch.keySet()) {
            positions.putIfAbsent(partition, new Position(0, targets.get(partition).openSegment()));
        }
        progress = progress.sending(batchEntries, routingOfBatch(), positions);
        keep();
        try {
            batch.forEach(
                    (partition, records) -> {
                        Position before = positions.get(partition);
                        Target target = targets.get(partition);
                        var id =
                                new AppendId(
                                        target.topicId(),
                                        progress.producer(),
                                        before.entries(),
                                        before.segment());
                        AppendId next =
                                id.next(
                                        records.size(),
                                        ServerConnection.await(
                                                connection
                                                        .client()
                                                        .appendOnce(target.name(), id, records)));
                        positions.put(partition, new Position(next.sequence(), next.segment()));
                    });
        } catch (CliFailure failure) {
            throw failure.followedBy(account());
        }
        progress = progress.stored(lines, checksum.getValue(), positions);
        batch.clear();
        batchEntries = 0;
        batchBytes = 0;
        sentBefore = 0;
    }

    private void keep() {
        try {
            if (file != null) {
                progress.write(file);
            }
        } catch (IOException failure) {
            throw CliFailure.refused(
                    "cannot save the progress to %s (%s); choose another file with --progress. %s"
                            .formatted(file, failure, account()));
        }
    }

    private CliFailure failed(long line, String what) {
        return CliFailure.refused("%s, line %d: %s. %s".formatted(source, line, what, account()));
    }

    /** How many entries are stored, and how to go on. */
    String account() {
        String stored = "Imported " + EntryWriter.counted(progress.entries());
        if (isComplete) {
            return stored + ".";
        }
        return file == null
                ? stored + " from the first %,d lines.".formatted(progress.lines())
                : stored + ". Run the same command again to resume.";
    }
}
