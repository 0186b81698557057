package io.walrus.wal.tool;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.walrus.wal.Backend;
import io.walrus.wal.RecoveryReport;
import io.walrus.wal.WalException;
import io.walrus.wal.WalOptions;
import io.walrus.wal.catalog.Catalog;
import io.walrus.wal.catalog.CatalogScan;
import io.walrus.wal.catalog.StreamRecord;
import io.walrus.wal.disk.Closeables;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.disk.DiskFiles;
import io.walrus.wal.file.FileFactory;
import io.walrus.wal.file.FileHandleCache;
import io.walrus.wal.file.StreamFile;
import io.walrus.wal.file.WriteBuffers;
import io.walrus.wal.format.FileHeader;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.health.LossMark;
import io.walrus.wal.recovery.LogRecovery;
import io.walrus.wal.recovery.RecoveredStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A log as its next opening would find it. The engine's own recovery works on an {@link
 * OverlayDisk}, so the directory stays as it is. What an opening would refuse is told, and mended
 * or left out in the overlay.
 */
final class RecoveredLog implements Closeable {

    /** A log that is open elsewhere removes and reuses files while they are read. */
    private static final int ATTEMPTS = 5;

    private final Disk disk;
    private final Path dir;
    private final CatalogScan scan;
    private final OverlayDisk overlay;
    private final Catalog catalog;
    private final CursorCheck cursors;
    private final LogRecovery recovery;
    private final FileFactory files;
    private final long openedMillis = System.currentTimeMillis();
    private @Nullable RecoveredLog secondLook;

    /** How many files there are, and their bytes on the disk. */
    record Files(int count, long bytes) {}

    private RecoveredLog(Disk disk, Path dir, CatalogScan scan, Findings findings)
            throws IOException {
        this.disk = disk;
        this.dir = dir;
        this.scan = scan;
        this.overlay = new OverlayDisk(disk, findings);
        this.catalog = Catalog.rewrite(overlay, dir, scan);
        this.cursors = new CursorCheck(overlay, dir, catalog.cursorSlotsInUse());
        WalOptions options = WalOptions.in(dir).backend(Backend.FILE_CHANNEL);
        LossMark loss = LossMark.open(overlay, options);
        this.recovery = new LogRecovery(options, overlay, loss, catalog, cursors.store());
        this.files =
                new FileFactory(
                        overlay,
                        options.backend(),
                        options.fileBytes(),
                        new FileHandleCache(options.openFilesMax(), options.observer()),
                        WriteBuffers.none());
        recovery.replayTails();
        replayJournal(findings);
        recovery.recoverSharedLogs(files);
    }

    static RecoveredLog open(Disk disk, Path dir, CatalogScan scan, Findings findings)
            throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                var log =
                        new RecoveredLog(
                                disk,
                                dir,
                                attempt == 1 ? scan : scanAgain(disk, dir, scan),
                                findings);
                List<RecoveryReport.Damage> damages = log.recovery.report(0, 0).damages();
                if (damages.isEmpty() || attempt == ATTEMPTS) {
                    damages.forEach(
                            one -> findings.damaged(one.file(), one.position(), one.what()));
                    return log;
                }
                log.close();
            } catch (NoSuchFileException removed) {
                if (attempt == ATTEMPTS) {
                    throw removed;
                }
            }
        }
    }

    /** A running log may have cleaned a shared file since the catalog was read. */
    private static CatalogScan scanAgain(Disk disk, Path dir, CatalogScan first)
            throws IOException {
        boolean isShared = first.streams().keySet().stream().anyMatch(LogLayout::isSharedLog);
        return isShared ? catalogNow(disk, dir) : first;
    }

    /** Returns the totals of the shared files, which belong to no single topic. */
    TopicScan.Totals sharedTotals() throws IOException {
        long bytes = 0;
        List<StreamFile> shared = recovery.filesOfSharedLogs();
        for (StreamFile file : shared) {
            bytes += bytesOf(file.path());
        }
        return new TopicScan.Totals(shared.size(), bytes, 0, 0, 0);
    }

    /** Whether a running log has created a file since its shared files were read. */
    boolean isNewerThanSharedFiles(FileHeader header) {
        return header.createdMillis() >= openedMillis;
    }

    private void replayJournal(Findings findings) throws IOException {
        while (true) {
            try {
                recovery.replayJournal();
                return;
            } catch (WalException refused) {
                if (refused.kind() != WalException.Kind.DAMAGED) {
                    throw refused;
                }
                findings.damaged(
                        refused.file(), 0, "both copies of the journal file's header are damaged");
                overlay.delete(refused.file());
            }
        }
    }

    /** Recovers one stream. */
    RecoveredStream recover(StreamRecord stream) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                return recovery.recover(stream, files);
            } catch (NoSuchFileException removed) {
                if (attempt == ATTEMPTS) {
                    throw removed;
                }
            }
        }
    }

    /**
     * Reports what is missing since the last closing, after every topic has been recovered. A
     * running log that has changed its catalog meanwhile may have removed it on purpose.
     */
    void checkAgainstClosing(Findings findings) throws IOException {
        Optional<String> lost = recovery.lossSinceClosing();
        if (lost.isPresent() && catalogNow(disk, dir).streams().equals(scan.streams())) {
            findings.damaged(dir.resolve(LogLayout.STREAMS), 0, lost.get() + " is missing");
        }
    }

    private static CatalogScan catalogNow(Disk disk, Path dir) throws IOException {
        return CatalogScan.of(DiskFiles.readAll(disk, dir.resolve(LogLayout.CATALOG)));
    }

    /** Returns a later recovery of the same log. This one cannot be repeated on its own overlay. */
    RecoveredLog secondLook() throws IOException {
        if (secondLook == null) {
            secondLook = open(disk, dir, scan, silentFindings());
        }
        return secondLook;
    }

    Findings silentFindings() {
        return new Findings(dir, new PrintStream(OutputStream.nullOutputStream(), false, UTF_8));
    }

    /**
     * Where a stream starts now: the log may have given up entries, or all, since it was opened.
     */
    long startOffsetNow(StreamRecord stream) throws IOException {
        StreamRecord now = catalogNow(disk, dir).streams().get(stream.name());
        return now == null || now.id() != stream.id() ? Long.MAX_VALUE : now.startOffset();
    }

    Files journalFiles() throws IOException {
        return files(dir.resolve(LogLayout.JOURNAL), ".jnl", disk);
    }

    /** With those that only the journal knows; before {@link #recover} removes some. */
    Files filesOf(StreamRecord stream) throws IOException {
        return files(directoryOf(stream), ".log", overlay);
    }

    private Files files(Path in, String suffix, Disk listed) throws IOException {
        int count = 0;
        long bytes = 0;
        for (String name : listed.exists(in) ? listed.list(in) : List.<String>of()) {
            if (name.endsWith(suffix)) {
                count++;
                bytes += bytesOf(in.resolve(name));
            }
        }
        return new Files(count, bytes);
    }

    private long bytesOf(Path path) throws IOException {
        try (DiskFile file = disk.openReadOnly(path)) {
            return file.size();
        } catch (NoSuchFileException notThere) {
            return 0;
        }
    }

    /** Directories of streams that the catalogue does not know. */
    List<Path> leftovers() throws IOException {
        Path streams = dir.resolve(LogLayout.STREAMS);
        List<String> names = disk.exists(streams) ? disk.list(streams) : List.of();
        Set<String> known =
                catalog.streams().values().stream()
                        .map(stream -> LogLayout.streamDirectory(stream.id()))
                        .collect(Collectors.toSet());
        return names.stream().filter(name -> !known.contains(name)).map(streams::resolve).toList();
    }

    Path directoryOf(StreamRecord stream) {
        return LogLayout.streamIn(dir, stream.id());
    }

    OverlayDisk disk() {
        return overlay;
    }

    Catalog catalog() {
        return catalog;
    }

    CursorCheck cursors() {
        return cursors;
    }

    @Override
    public void close() throws IOException {
        if (secondLook != null) {
            secondLook.close();
        }
        cursors.close();
        catalog.close();
        Closeables.all(recovery.filesOfSharedLogs().stream().map(StreamFile::bytes).toList());
    }
}
