package io.walrus.wal.recovery;

import io.walrus.wal.RecoveryReport;
import io.walrus.wal.WalException;
import io.walrus.wal.WalOptions;
import io.walrus.wal.catalog.Catalog;
import io.walrus.wal.catalog.CursorStore;
import io.walrus.wal.catalog.StreamRecord;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.file.FileFactory;
import io.walrus.wal.file.SealedFiles;
import io.walrus.wal.file.SharedFiles;
import io.walrus.wal.file.StreamFile;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.format.TopicTotals;
import io.walrus.wal.health.Finding;
import io.walrus.wal.health.LossMark;
import io.walrus.wal.health.UnsyncedBytes;
import io.walrus.wal.stream.FileChain;
import io.walrus.wal.stream.SharedLogs;
import io.walrus.wal.stream.Stream;
import io.walrus.wal.stream.StreamContext;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Recovers a log: replays its journal into the stream files, then finds the end of each stream.
 * Runs on one thread before the log is visible to anybody; safe to repeat after a crash.
 */
public final class LogRecovery {
    private static final int CUTS_NAMED_MAX = 20;

    private final WalOptions options;
    private final Disk disk;
    private final LossMark loss;
    private final Catalog catalog;
    private final CursorStore cursors;
    private final RecoveryReportBuilder findings;
    private final UnsyncedBytes unsynced;
    private final SharedFiles sharedFiles = new SharedFiles();
    private final SharedRecovery shared;

    /** The directories of streams. Most small topics have none. */
    private final Set<String> directories = new HashSet<>();

    private final TopicTotals atClosing;

    /** Of the topics that existed at that closing, as far as they have been recovered. */
    private TopicTotals recovered = TopicTotals.NONE;

    public LogRecovery(
            WalOptions options, Disk disk, LossMark loss, Catalog catalog, CursorStore cursors) {
        this.loss = loss;
        this.atClosing = loss.atClosing();
        this.options = options;
        this.disk = disk;
        this.catalog = catalog;
        this.cursors = cursors;
        this.findings = new RecoveryReportBuilder(loss);
        this.unsynced = new UnsyncedBytes(disk, options.directory());
        this.shared =
                new SharedRecovery(
                        disk,
                        options.directory().resolve(LogLayout.STREAMS),
                        findings,
                        sharedFiles);
        catalog.cut().ifPresent(findings::cut);
        if (catalog.found().damagedAt() >= 0) {
            findings.lost(
                    options.directory().resolve(LogLayout.CATALOG),
                    catalog.found().damagedAt(),
                    "the end of the catalog");
        }
    }

    /** The last frames of busy files, where no journal had them. */
    public void replayTails() throws IOException {
        new TailReplay(disk, options.directory(), catalog, loss, findings).run();
    }

    /** Returns the highest sequence that a file of the journal had. */
    public long replayJournal() throws IOException {
        Path dir = options.directory();
        try (var target = new ReplayTarget(disk, dir, catalog, cursors, options.openFilesMax())) {
            return new JournalReplay(disk, options, loss, findings, target).run();
        }
    }

    public SharedFiles sharedFiles() {
        return sharedFiles;
    }

    /** Recovers the shared logs. This must follow the replays and precede the topics. */
    public void recoverSharedLogs(FileFactory files) throws IOException {
        Path dir = options.directory().resolve(LogLayout.STREAMS);
        if (disk.exists(dir)) {
            directories.addAll(disk.list(dir));
        }
        List<StreamRecord> logs =
                catalog.streams().values().stream()
                        .filter(record -> LogLayout.isSharedLog(record.name()))
                        .sorted(Comparator.comparingLong(StreamRecord::id))
                        .toList();
        for (StreamRecord log : logs) {
            int before = findings.damages().size();
            // Like those of the journal, its findings belong to no topic.
            StreamRecovery own =
                    filesOf(new StreamRecord(log.id(), "", false, -1, log.startOffset()), files);
            own.afterIntactSharedLogs(false);
            RecoveredStream found = own.run();
            shared.add(
                    log,
                    found,
                    List.copyOf(findings.damages().subList(before, findings.damages().size())));
        }
        catalog.skipIdsBelow(shared.idBound());
    }

    /** Returns the files of the shared logs. */
    public List<StreamFile> filesOfSharedLogs() {
        return shared.logs().stream()
                .flatMap(log -> log.stream().files().stream())
                .map(RecoveredFile::file)
                .toList();
    }

    /** Recovers the shared logs, and puts the topics of the catalogue into a map by name. */
    public void recoverStreams(
            StreamContext services,
            SharedLogs sharedLogs,
            SealedFiles sealed,
            Map<String, Stream> streams)
            throws IOException {
        recoverSharedLogs(sharedLogs.context().files());
        for (SharedRecovery.Log log : shared.logs()) {
            sharedLogs
                    .add(stream(sharedLogs.context(), log.record(), log.stream()), log.isIntact())
                    .resume(log.scan().lastItems(), log.scan().indexedTo());
        }
        for (StreamRecord record : catalog.streams().values()) {
            if (!LogLayout.isSharedLog(record.name())) {
                Stream stream = stream(services, record, recover(record, services.files()));
                streams.put(record.name(), stream);
                if (record.sealed()) {
                    stream.chain().seal(sealed);
                    stream.unload(sealed);
                }
            }
        }
        Optional<String> lost = lossSinceClosing();
        if (lost.isPresent()) {
            findings.lost(services.streamsDir(), 0, lost.get(), Finding.DAMAGE);
        }
        removeOrphans(services.streamsDir());
    }

    /**
     * Describes a loss that has left no trace in the files, such as that of a topic's newest file.
     * Lost entries show only after every topic has been recovered.
     */
    public Optional<String> lossSinceClosing() {
        return atClosing.lossIn(recovered, catalog.found().idBound());
    }

    private Stream stream(StreamContext services, StreamRecord record, RecoveredStream found)
            throws IOException {
        for (StreamFile file : found.chain()) {
            if (file.isBehind()) {
                loss.foundUnclosedWrites();
                unsynced.rewrite(
                        file.path(), file.usedBytes() - file.unsyncedBytes(), file.usedBytes());
            }
        }
        var stream = new Stream(services, record.id(), record.name());
        // A replica keeps its leader's timestamps, which may be older than its own file.
        boolean isUndated = services.clock().isReplica() && found.endsInEmptyFile();
        stream.recovered(
                record.startOffset(),
                found.endOffset(),
                isUndated ? 0 : found.timestampMillis(),
                record.sealed(),
                found.stopped());
        stream.chain().found(found.chain(), found.highestSeq());

        return stream;
    }

    /** Finds what is left of one topic, and removes what is not. */
    public RecoveredStream recover(StreamRecord record, FileFactory files) throws IOException {
        boolean hasDirectory = directories.contains(LogLayout.streamDirectory(record.id()));
        // A directory without a file does not say where damaged shared frames have ended.
        boolean hasOwnFiles = hasDirectory && (!shared.hasDamage() || hasBegunFile(record));
        SharedRecovery.Frames frames = shared.framesOf(record, hasOwnFiles);
        long ownStart =
                frames == null
                        ? record.startOffset()
                        : Math.max(record.startOffset(), frames.file().endOffset());
        RecoveredStream found;
        if (hasDirectory || record.endOffset() > ownStart) {
            StreamRecovery own =
                    filesOf(
                            new StreamRecord(
                                    record.id(),
                                    record.name(),
                                    record.sealed(),
                                    record.endOffset(),
                                    ownStart),
                            files);
            if (!shared.hasDamage()) {
                own.afterIntactSharedLogs(frames != null);
            }
            if (frames != null) {
                own.follow(this::filesOfSharedLogs);
            }
            found = own.run();
        } else {
            found = new RecoveredStream(List.of(), 0, ownStart, 0, null, null, false, null);
        }
        if (record.id() <= atClosing.newestId()) {
            recovered = recovered.plus(record.id(), found.endOffset());
        }
        return frames == null ? found : found.after(frames);
    }

    private boolean hasBegunFile(StreamRecord record) throws IOException {
        Path dir = LogLayout.streamIn(options.directory(), record.id());
        for (String name : disk.list(dir)) {
            if (name.endsWith(".log")) {
                try (DiskFile file = disk.openReadOnly(dir.resolve(name))) {
                    if (RecoveredFile.headerIn(file) != null) {
                        return true;
                    }
                }
            }
        }
        return false;
    }

    private StreamRecovery filesOf(StreamRecord record, FileFactory files) {
        return new StreamRecovery(
                disk,
                files,
                record,
                LogLayout.streamIn(options.directory(), record.id()),
                findings,
                unsynced,
                loss.mayHaveLostPower());
    }

    /** Directories of streams that were deleted, or whose creation a power cut took. */
    private void removeOrphans(Path dir) throws IOException {
        Set<String> known = new HashSet<>();
        catalog.streams().values().forEach(s -> known.add(LogLayout.streamDirectory(s.id())));
        for (String name : new TreeSet<>(directories)) {
            if (name.matches("[0-9a-f]{16}") && !known.contains(name)) {
                FileChain.removeDirectory(disk, dir.resolve(name));
            }
        }
    }

    public RecoveryReport report(int topics, long elapsedNanos) {
        return findings.report(topics, elapsedNanos);
    }

    /** Adds the cuts to the failure of this opening, because the next one may not find them. */
    public WalException withCuts(WalException failure) {
        List<RecoveryReport.Cut> cuts = findings.cuts();
        if (cuts.isEmpty()) {
            return failure;
        }
        String named =
                cuts.stream()
                        .limit(CUTS_NAMED_MAX)
                        .map(LogRecovery::describe)
                        .collect(Collectors.joining(", "));
        int others = cuts.size() - CUTS_NAMED_MAX;
        var reported =
                new WalException(
                        failure.kind(),
                        "%s. Recovery had begun to remove incomplete writes, which the next opening may not report: %s%s"
                                .formatted(
                                        failure.getMessage(),
                                        named,
                                        others > 0 ? ", and " + others + " more" : ""),
                        failure.file(),
                        failure.position(),
                        failure.getCause());
        Arrays.stream(failure.getSuppressed()).forEach(reported::addSuppressed);
        return reported;
    }

    private static String describe(RecoveryReport.Cut cut) {
        return "%s bytes%s in %s"
                .formatted(
                        cut.bytes(),
                        cut.topic().isEmpty() ? "" : " of topic " + cut.topic(),
                        cut.file());
    }
}
