package io.walrus.cli.transfer;

import io.walrus.cli.command.PlaceParser;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.EntryQueue;
import io.walrus.cli.connection.OpenTransaction;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.EntryLine;
import io.walrus.cli.output.EntryWriter;
import io.walrus.client.Entry;
import io.walrus.client.Place;
import io.walrus.client.TopicReader;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import io.walrus.report.TopicState;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.zip.GZIPOutputStream;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code walrus topic export TOPIC FILE}: a topic as lines of JSON. */
@CommandLine.Command(
        name = "export",
        description = "Export a topic's entries to a file, with their keys, headers and times.",
        footer = {
            "",
            "Each entry is written as one line of JSON:",
            "  {\"segment\":1,\"offset\":0,\"time\":\"2026-03-01T12:30:00.123Z\",\"text\":\"two eggs\"}",
            "An entry that is not valid UTF-8 has \"base64\" instead of \"text\". A record, or an entry of a partitioned topic, has \"walrus_format\":2 and further fields.",
            "",
            "The export moves no cursor, and omits entries that are appended"
                    + " while it runs, unless compaction requires them. If FILE already holds entries of the topic, the"
                    + " export resumes after the last one. Run the same command again to"
                    + " finish an interrupted export or to add new entries."
        })
public final class TopicExportCommand extends ServerCommand implements Runnable {

    private static final String STANDARD_OUTPUT = "-";
    private static final int READ_BYTES_MAX = 1 << 20;

    /** How often the end of a compacted partition may be moved. */
    private static final int EXTENSIONS_MAX = 100;

    @Parameters(index = "0", paramLabel = "TOPIC", description = TOPIC_OR_PARTITION)
    private String topic;

    @Parameters(
            index = "1",
            paramLabel = "FILE",
            description =
                    "The file to write, or - for standard output. It is compressed if its name ends in .gz.")
    private String file;

    @Option(
            names = "--from",
            paramLabel = "POSITION",
            description = "Where to start: offset:N or a time such as -1h. Default: beginning.")
    private String from;

    @Option(names = "--gzip", description = "Compress with gzip, regardless of the file name.")
    private boolean isGzip;

    private boolean hasTimes;
    private long written;

    /** The transaction at which the export of a partition ends, by the name of the partition. */
    private final Map<String, OpenTransaction> stops = new LinkedHashMap<>();

    /**
     * One partition, and the range of it that is exported.
     *
     * @param topicId of the partition that had the name when the export began
     */
    private record Range(
            String name, long topicId, Place start, Place end, TombstoneDeadline tombstones) {

        /** Returns where an export continues after this range, whose start may be past its end. */
        Place next() {
            return start.compareTo(end) > 0 ? start : end;
        }

        Range from(Place later) {
            return new Range(name, topicId, later, end, tombstones);
        }
    }

    @Override
    public void run() {
        String name = WalrusCommand.topicOrPartition(commandLine(), topic);
        if (!file.equals(STANDARD_OUTPUT)) {
            file = root().file(commandLine(), file).toString();
        }
        PlaceParser start = from == null ? null : PlaceParser.parse(commandLine(), "--from", from);
        ServerConnection connection = connect();
        TopicPartitions partitions = TopicPartitions.of(connection, name);
        if (start != null) {
            start.checkAppliesTo(partitions);
        }
        try {
            if (file.equals(STANDARD_OUTPUT)) {
                OutputStream out = root().streams().out();
                GZIPOutputStream zipped = isGzip ? new GZIPOutputStream(out) : null;
                write(
                        connection,
                        partitions,
                        ranges(connection, partitions, start, Map.of()),
                        zipped == null ? out : zipped);
                if (zipped != null) {
                    zipped.finish();
                }
                out.flush();
            } else {
                writeFile(connection, partitions, start);
            }
        } catch (IOException failure) {
            throw file.equals(STANDARD_OUTPUT)
                    ? CliFailure.ofOutput(failure)
                    : CliFailure.refused(
                            "cannot write %s: %s; run the same command again to resume"
                                    .formatted(file, failure.getMessage()));
        }
    }

    private static Place start(ServerConnection connection, String name, PlaceParser from) {
        // The first entry that is still there.
        return from == null
                ? ServerConnection.await(connection.client().placeAt(name, Instant.EPOCH))
                : from.in(connection.client(), name);
    }

    private void writeFile(
            ServerConnection connection, TopicPartitions partitions, PlaceParser from)
            throws IOException {
        boolean isZipped = isGzip || file.endsWith(".gz");
        ExportEnd end = ExportEnd.find(Path.of(file), isZipped);
        // With several partitions, --from still applies to those that the file has not reached.
        if (from != null && !end.lasts().isEmpty() && !partitions.isSeveral()) {
            throw CliFailure.misused(
                    file
                            + " already holds entries, and the export would resume after them; omit --from, or choose another file");
        }
        List<Range> ranges = ranges(connection, partitions, from, end.lasts());
        if (partitions.isSeveral() && !end.lasts().isEmpty()) {
            root().note("resuming after the last entry of each partition in " + file);
        } else {
            end.lasts()
                    .values()
                    .forEach(
                            last ->
                                    root().note(
                                                    "resuming after entry "
                                                            + last.place()
                                                            + " of "
                                                            + file));
        }
        try (ExportFile target = ExportFile.open(Path.of(file), isZipped, end)) {
            if (end.isTorn()) {
                root().note("removed the incomplete end of " + file);
            }
            write(connection, partitions, ranges, target.out());
        }
    }

    /** Finds where each partition starts and ends, before anything is written. */
    private List<Range> ranges(
            ServerConnection connection,
            TopicPartitions partitions,
            PlaceParser from,
            Map<Integer, EntryLine> lasts) {
        var unmatched = new TreeMap<>(lasts);
        var ranges = new ArrayList<Range>();
        Instant now = Instant.now();
        stops.clear();
        for (Map.Entry<String, TopicState> state : partitions.states(connection).entrySet()) {
            String name = state.getKey();
            long topicId = state.getValue().topicId();
            EntryLine last = unmatched.remove(Partition.of(name).index());
            if (last != null && !state.getValue().compactedSegments().isEmpty()) {
                last = relocated(connection, name, last);
            }
            Place start =
                    last == null
                            ? start(connection, name, from)
                            : new Place(last.place().segment(), last.place().offset() + 1);
            Place end = stableEnd(connection, name, state.getValue());
            var range =
                    new Range(
                            name,
                            topicId,
                            start,
                            end,
                            TombstoneDeadline.of(state.getValue(), last, now));
            if (last != null) {
                checkIsOf(connection, range, last);
            }
            if (range.tombstones().wasMissedBefore(now)) {
                throw CliFailure.misused(
                        "%s was compacted after the last entry in %s, which is older than the topic's tombstone retention, so the file could keep deleted keys; nothing was written. Export to a new file"
                                .formatted(name, file));
            }
            ranges.add(range);
        }
        if (!unmatched.isEmpty()) {
            throw CliFailure.misused(
                    "%s holds entries of partition %d, which is not part of %s; nothing was written. Choose another file"
                            .formatted(file, unmatched.firstKey(), partitions.name()));
        }
        return ranges;
    }

    /** Gives a line the place that its topic offset has now, since compaction renumbers places. */
    private static EntryLine relocated(ServerConnection connection, String name, EntryLine line) {
        if (line.topicOffset() == StoredRecord.NO_OFFSET) {
            return line;
        }
        var locate = new RecordCommand.Locate(name, line.topicOffset());
        Reply reply = connection.retry(() -> connection.client().send(locate));
        if (reply instanceof Reply.Err err && err.code().mayRetry()) {
            throw ServerConnection.refused(err);
        }
        // The check of the line explains an offset that the topic does not have.
        return reply instanceof Reply.Place now
                ? new EntryLine(
                        new Place(now.segment(), now.offset()),
                        line.time(),
                        line.record(),
                        line.partition(),
                        line.topicOffset())
                : line;
    }

    private Place stableEnd(ServerConnection connection, String name, TopicState state) {
        Place end = connection.retry(() -> connection.client().stableEnd(name));
        Optional<OpenTransaction> open = OpenTransaction.in(connection, name, state);
        open.ifPresent(found -> stops.put(name, found));
        return open.map(found -> found.limit(connection, end)).orElse(end);
    }

    /** A topic of that name may have been deleted and created again. */
    private void checkIsOf(ServerConnection connection, Range range, EntryLine last) {
        String name = range.name();
        EntryLine there =
                EntryQueue.entryAt(connection.client(), name, range.topicId(), last.place())
                        .map(entry -> EntryLine.of(entry.place(), entry.stored(), null))
                        .orElse(null);
        if (there == null && isRemoved(connection, name, last.place())) {
            // What the topic keeps begins later; the note at the end says so.
            return;
        }
        if (there == null
                && range.tombstones().applies()
                && last.place().compareTo(range.end()) < 0) {
            return;
        }
        boolean isSame =
                there != null
                        && there.payload().equals(last.payload())
                        && (last.time() == null
                                || there.time() == null
                                || last.time().equals(there.time()));
        if (!isSame) {
            throw CliFailure.misused(
                    ("%s ends with entry %s, but topic %s has a different entry or no entry"
                                    + " at that place; nothing was written. Choose another file")
                            .formatted(file, last.place(), name));
        }
    }

    /** A reader skips removed entries, and can count them only while the cluster remembers them. */
    private static boolean isRemoved(ServerConnection connection, String name, Place place) {
        var read = new Command.ReadTimed(name, place.segment(), place.offset(), 1);
        return connection.retry(() -> connection.client().send(read)) instanceof Reply.Err err
                && err.code() == ErrorCode.GONE;
    }

    private void write(
            ServerConnection connection,
            TopicPartitions partitions,
            List<Range> ranges,
            OutputStream out)
            throws IOException {
        written = 0;
        hasTimes = true;
        var rests = new ArrayList<>(ranges);
        for (ExportStage stage : ExportStage.of(partitions)) {
            for (int index = 0; index < rests.size() && stage.has(index); index++) {
                Range range = rests.get(index);
                String subject = ranges.size() == 1 ? "the topic" : range.name();
                if (stage.isLast()) {
                    writeRest(connection, range, stage, subject, out);
                } else {
                    rests.set(index, range.from(write(connection, range, stage, subject, out)));
                }
            }
        }
        stops.values().forEach(open -> root().note(open.note()));
        root().note(
                        "Exported %s%s."
                                .formatted(
                                        EntryWriter.counted(written),
                                        hasTimes
                                                ? ""
                                                : " without their times, which this server does not report"));
    }

    private void writeRest(
            ServerConnection connection,
            Range range,
            ExportStage stage,
            String subject,
            OutputStream out)
            throws IOException {
        Optional<Range> rest = Optional.of(range);
        for (int round = 0; rest.isPresent(); round++) {
            if (round > EXTENSIONS_MAX) {
                throw CliFailure.refused(
                        "%s is compacted and grows faster than it can be exported, so keys may be missing; run the same command again to resume, or use 'walrus backup'"
                                .formatted(range.name()));
            }
            write(connection, rest.get(), stage, subject, out);
            rest = extension(connection, rest.get());
        }
        checkTombstones(connection, range);
    }

    /**
     * Once the segment at the end of a range is sealed, a later record may replace one in the range
     * before that was read. The export then has to include the later records.
     */
    private Optional<Range> extension(ServerConnection connection, Range done) {
        if (!done.tombstones().applies()) {
            return Optional.empty();
        }
        Place end = stableEnd(connection, done.name(), connection.state(done.name()));
        return end.segment() > done.end().segment()
                ? Optional.of(
                        new Range(done.name(), done.topicId(), done.next(), end, done.tombstones()))
                : Optional.empty();
    }

    private static void checkTombstones(ServerConnection connection, Range done) {
        if (!done.tombstones().applies()) {
            return;
        }
        if (done.tombstones().wasMissedDuring(connection.state(done.name()), Instant.now())) {
            throw CliFailure.refused(
                    "%s was compacted during an export that outlasted its tombstone retention, so the output may keep deleted keys; discard it, and use 'walrus backup' or raise 'walrus topic config --tombstone-retention'"
                            .formatted(done.name()));
        }
    }

    private void writeLine(byte[] line, OutputStream out) throws IOException {
        if (out.equals(root().streams().out())) {
            new EntryWriter(root().streams()).write(line, 0);
        } else {
            out.write(line);
            out.write('\n');
        }
    }

    /**
     * Writes the start of a range, as far as it belongs to a stage, and returns where that ends.
     */
    private Place write(
            ServerConnection connection,
            Range range,
            ExportStage stage,
            String subject,
            OutputStream out)
            throws IOException {
        TopicReader reader =
                connection
                        .client()
                        .reader(
                                range.name(),
                                EntryQueue.range(
                                                range.name(),
                                                range.topicId(),
                                                range.start(),
                                                range.end())
                                        .setReadBytesMax(READ_BYTES_MAX));
        var hasMissed = new AtomicBoolean();
        reader.missedHandler(missed -> hasMissed.set(true));
        Integer partition = TopicPartitions.numberIn(range.name());
        boolean mayBeRenumbered = range.tombstones().applies();
        long stageEnd = stage.endOf(Partition.of(range.name()).index());
        Place reached = range.next();
        try (var entries = new EntryQueue(reader)) {
            Optional<Entry> next = entries.take();
            if (next.map(Entry::place).orElse(range.end()).compareTo(range.start()) > 0
                    && isRemoved(connection, range.name(), range.start())) {
                hasMissed.set(true);
            }
            for (; next.isPresent(); next = entries.take(), written++) {
                if (!ExportStage.isBefore(next.get().stored(), stageEnd)) {
                    reached = next.get().place();
                    break;
                }
                EntryLine line =
                        EntryLine.of(next.get().place(), next.get().stored(), partition)
                                .withPartitions(stage.partitions());
                hasTimes &= line.time() != null;
                writeLine(
                        (mayBeRenumbered ? line.writeWithOffset() : line.write()).getBytes(), out);
            }
        }
        if (hasMissed.get()) {
            root().note(
                            "some entries after %s are missing because %s no longer retains them"
                                    .formatted(range.start(), subject));
        }
        return reached;
    }
}
