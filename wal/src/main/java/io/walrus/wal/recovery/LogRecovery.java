package io.walrus.wal.recovery;

import io.walrus.wal.RecoveryReport;
import io.walrus.wal.WalOptions;
import io.walrus.wal.catalog.Catalog;
import io.walrus.wal.catalog.CursorStore;
import io.walrus.wal.catalog.StreamRecord;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.file.FileFactory;
import io.walrus.wal.file.StreamFile;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.health.FailureMark;
import io.walrus.wal.stream.FileChain;
import io.walrus.wal.stream.Stream;
import io.walrus.wal.stream.StreamContext;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Recovers a log: replays its journal into the stream files, then finds the end of each stream.
 * Runs on one thread before the log is visible to anybody; safe to repeat after a crash.
 */
public final class LogRecovery {

    private final WalOptions options;
    private final Disk disk;
    private final Catalog catalog;
    private final CursorStore cursors;
    private final RecoveryReportBuilder findings = new RecoveryReportBuilder();
    private final boolean distrusted;

    public LogRecovery(WalOptions options, Disk disk, Catalog catalog, CursorStore cursors) {
        this.options = options;
        this.disk = disk;
        this.catalog = catalog;
        this.cursors = cursors;
        this.distrusted = FailureMark.isIn(disk, options.directory());
        catalog.cut().ifPresent(findings::cut);
    }

    /** The last frames of busy files, where no journal had them. */
    public void replayTails() throws IOException {
        new TailReplay(disk, options.directory()).run();
    }

    /** Returns the highest sequence that a file of the journal had. */
    public long replayJournal() throws IOException {
        Path dir = options.directory();
        try (var target = new ReplayTarget(disk, dir, catalog, cursors, options.openFilesMax())) {
            return new JournalReplay(disk, dir.resolve(LogLayout.JOURNAL), findings, target).run();
        }
    }

    /** Puts the streams of the catalogue into a map by name, each with what is left of it. */
    public void recoverStreams(StreamContext services, Map<String, Stream> streams)
            throws IOException {
        for (StreamRecord record : catalog.streams().values()) {
            var stream = new Stream(services, record.id(), record.name());
            RecoveredStream found = recover(record, services.files());
            stream.recovered(
                    record.startOffset(),
                    found.endOffset(),
                    found.timestampMillis(),
                    record.sealed(),
                    found.stopped());
            stream.chain()
                    .found(
                            found.files().stream()
                                    .map(RecoveredFile::file)
                                    .toArray(StreamFile[]::new),
                            found.highestSeq());
            streams.put(record.name(), stream);
        }
        removeOrphans(services.streamsDir(), streams);
    }

    /** Finds what is left of one stream, and removes what is not. */
    public RecoveredStream recover(StreamRecord record, FileFactory files) throws IOException {
        return new StreamRecovery(
                        disk,
                        files,
                        record,
                        LogLayout.streamIn(options.directory(), record.id()),
                        findings,
                        distrusted)
                .run();
    }

    /** Directories of streams that were deleted, or whose creation a power cut took. */
    private void removeOrphans(Path dir, Map<String, Stream> streams) throws IOException {
        if (!disk.exists(dir)) {
            return;
        }
        Set<String> known = new HashSet<>();
        streams.values().forEach(s -> known.add(LogLayout.streamDirectory(s.id())));
        for (String name : disk.list(dir)) {
            if (name.matches("[0-9a-f]{16}") && !known.contains(name)) {
                FileChain.removeDirectory(disk, dir.resolve(name));
            }
        }
    }

    public RecoveryReport report(int topics, long elapsedNanos) {
        return findings.report(topics, elapsedNanos);
    }
}
