package io.walrus.wal.catalog;

import io.walrus.wal.RecoveryReport;
import io.walrus.wal.WalException;
import io.walrus.wal.WalException.Kind;
import io.walrus.wal.disk.Closeables;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.FullDisk;
import io.walrus.wal.format.CatalogFormat;
import io.walrus.wal.format.CatalogRecord;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.health.DiskErrors;
import io.walrus.wal.health.Finding;
import io.walrus.wal.health.UnsyncedBytes;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The streams, where they start and end, and the slots of their cursors. Thread-safe.
 *
 * <p>The lock guards the state and the end of the file and is held for one small write; a sync runs
 * without it. Methods that sync are called on engine threads. After a failed write or sync every
 * change is refused with STOPPED.
 */
public final class Catalog implements Closeable {

    /*
     * The file is filled ahead of its end, so that a full disk can still be emptied. The less a change
     * helps with that, the earlier it is refused: first creations, then seals and truncations.
     */
    private static final int SPARE_BYTES = 12 << 10;
    private static final int SPARE_BYTES_AFTER_CREATION = 4 << 10;
    private static final int SPARE_BYTES_AFTER_CHANGE = 1 << 10;

    /** Additional room for the two records that seal and delete a stream. */
    private static final int SPARE_BYTES_PER_STREAM = 192;

    private static final long COMPACT_RECORDS_MIN = 1024;

    /** Replaced under both locks. */
    private CatalogFile file;

    private final CatalogState state;
    private final Optional<RecoveryReport.Cut> cut;
    private final Found found;
    private final int healed;
    private final Object forcing = new Object();

    /** Held while the file is rewritten, and taken before the other two locks. */
    private final Object rewriting = new Object();

    private volatile ToLongFunction<String> labels = name -> 0;
    private long written;
    private volatile long durable;
    private volatile boolean isDirty;
    private WalException failure;

    /** The changes since a running compaction took its snapshot. */
    private @Nullable List<CatalogRecord> sinceSnapshot;

    /** Raised after a failed compaction, so that not every change repeats it. */
    private long compactAbove = COMPACT_RECORDS_MIN;

    /**
     * What the opening has found in the file.
     *
     * @param idBound every stream that it knew of has a lower id
     * @param damagedAt the position from which records were damaged or missing, or -1
     */
    public record Found(long idBound, long damagedAt) {}

    private Catalog(CatalogFile file, CatalogScan scan, long sequence, boolean isDamaged) {
        this.found = new Found(scan.idBound(), isDamaged ? scan.lostFrom() : -1);
        this.file = file;
        this.state = scan.state();
        this.healed = scan.damagedCopies().size();
        this.cut =
                scan.cutAt() < 0
                        ? Optional.empty()
                        : Optional.of(
                                new RecoveryReport.Cut(
                                        "", file.path(), scan.cutAt(), scan.cutBytes()));
        this.written = sequence;
        this.durable = sequence;
    }

    /**
     * Opens the catalogue of a directory, or makes an empty one if the directory has no streams;
     * what it then holds is durable. Never starts empty because the file is missing or damaged.
     */
    public static Catalog open(Disk disk, Path dir, long nowMillis, Finding.Judge judge) {
        Path path = dir.resolve(LogLayout.CATALOG);
        try {
            long idsSeen = idBound(disk, dir);
            if (!disk.exists(path)) {
                refuseIfUsed(disk, dir, idsSeen);
                CatalogFile.replace(disk, dir, new CatalogState(1), nowMillis).close();
            }
            return open(disk, dir, idsSeen, nowMillis, true, judge);
        } catch (IOException refused) {
            throw DiskErrors.of("open the catalog", path, refused);
        }
    }

    /** Writes what a scan found as the catalogue of a directory, also if records are lost. */
    public static Catalog rewrite(Disk disk, Path dir, CatalogScan scan) throws IOException {
        CatalogFile file = CatalogFile.replace(disk, dir, scan.state(), 0);
        return new Catalog(file, scan, scan.state().records().size(), false);
    }

    /**
     * One more than the highest id that has a directory, 0 if there is none. A stream whose record
     * was lost unforced may have left files: its id must not be used again.
     */
    private static long idBound(Disk disk, Path dir) throws IOException {
        Path streams = dir.resolve(LogLayout.STREAMS);
        if (!disk.exists(streams)) {
            return 0;
        }
        long bound = 0;
        for (String name : disk.list(streams)) {
            if (name.matches("[0-9a-fA-F]{16}")) {
                bound = Math.max(bound, HexFormat.fromHexDigitsToLong(name) + 1);
            }
        }
        return bound;
    }

    /** The catalogue comes first in a directory: without it there can be nothing else. */
    private static void refuseIfUsed(Disk disk, Path dir, long idsSeen) throws IOException {
        Path journal = dir.resolve(LogLayout.JOURNAL);
        boolean journalUsed = disk.exists(journal) && !disk.list(journal).isEmpty();
        if (idsSeen > 0 || journalUsed || disk.exists(dir.resolve(LogLayout.CURSORS))) {
            throw new WalException(
                    Kind.DAMAGED,
                    "the catalog is missing, although the log has been used before. "
                            + "Nothing was changed. Restore the file from a backup",
                    dir.resolve(LogLayout.CATALOG),
                    0,
                    null);
        }
    }

    /**
     * @param mayRewrite false after a rewrite has been put off for lack of space
     */
    private static Catalog open(
            Disk disk,
            Path dir,
            long idsSeen,
            long nowMillis,
            boolean mayRewrite,
            Finding.Judge judge)
            throws IOException {
        CatalogFile file = CatalogFile.open(disk, dir);
        try {
            CatalogScan scan = CatalogScan.of(file.readAll());
            scan.requireWhole(file.path());
            boolean isDamaged = scan.finding().isPresent() && judge.found(scan.finding().get());
            // A stream is in the catalog before it gets a directory.
            isDamaged |= idsSeen > scan.idBound() && judge.found(Finding.LOST_WRITES);
            scan.state().skipIdsBelow(idsSeen);
            List<CatalogRecord> live = scan.state().records();
            boolean mostlyDead =
                    scan.records() > COMPACT_RECORDS_MIN && live.size() < scan.records() / 2;
            boolean must = scan.gap();
            if (must
                    || (mayRewrite
                            && (mostlyDead || isDamaged || !scan.damagedCopies().isEmpty()))) {
                // Windows cannot replace a file that is open.
                file.close();
                Optional<CatalogFile> fresh = rewrite(disk, dir, scan, must, nowMillis);
                return fresh.isPresent()
                        ? new Catalog(fresh.get(), scan, live.size(), isDamaged)
                        : open(disk, dir, idsSeen, nowMillis, false, judge);
            }
            if (scan.cutAt() >= 0) {
                file.endAt(scan.end());
            }
            file.endsAt(scan.end());
            new UnsyncedBytes(disk, dir).rewrite(file.path(), 0, scan.end());
            file.force();
            return new Catalog(file, scan, scan.sequence(), isDamaged);
        } catch (IOException | RuntimeException | Error failed) {
            file.close();
            throw failed;
        }
    }

    /** What must be written over, must; everything else may wait for space. */
    private static Optional<CatalogFile> rewrite(
            Disk disk, Path dir, CatalogScan scan, boolean must, long nowMillis)
            throws IOException {
        try {
            return Optional.of(CatalogFile.replace(disk, dir, scan.state(), nowMillis));
        } catch (IOException refused) {
            if (must || !FullDisk.isToldBy(refused)) {
                throw refused;
            }
            return Optional.empty();
        }
    }

    /** A live view, by name; safe to walk while streams come and go. */
    public SortedMap<String, StreamRecord> streams() {
        return state.streams();
    }

    /** The bytes that the opening has removed. */
    public Optional<RecoveryReport.Cut> cut() {
        return cut;
    }

    public Found found() {
        return found;
    }

    /** Records of which one copy was damaged, found at opening and mended from the other. */
    int healed() {
        return healed;
    }

    /** Keeps ids below a bound from being used. Their records may have been lost unforced. */
    public synchronized void skipIdsBelow(long bound) {
        state.skipIdsBelow(bound);
    }

    /** Sets the function that returns the label of each new stream, given its name. */
    public void labelWith(ToLongFunction<String> function) {
        labels = function;
    }

    /** Makes a stream, or answers with the one of that name. Not forced. */
    public synchronized StreamRecord create(String name) {
        StreamRecord there = state.stream(name);
        if (there != null) {
            return there;
        }
        write(
                CatalogRecord.Kind.CREATED,
                state.nextStreamId(),
                labels.applyAsLong(name),
                name,
                spareBytes(SPARE_BYTES_AFTER_CREATION));
        return state.stream(name);
    }

    /** Durable when this returns. */
    public void sealed(long id, long end) {
        change(CatalogRecord.Kind.SEALED, id, end);
    }

    /** Durable when this returns. A stream's start never goes back. */
    public void truncatedBefore(long id, long offset) {
        change(CatalogRecord.Kind.TRUNCATED_BEFORE, id, offset);
    }

    /**
     * Durable when this returns: the stream and its cursors are gone, its id is never used again.
     */
    public void deleted(long id) {
        change(CatalogRecord.Kind.DELETED, id, 0);
    }

    private void change(CatalogRecord.Kind kind, long id, long number) {
        changeUnforced(kind, id, number);
        force();
    }

    /** Writes a seal, truncation or deletion. It is durable after the next {@link #force}. */
    public synchronized void changeUnforced(CatalogRecord.Kind kind, long id, long number) {
        requireStream(id);
        write(
                kind,
                id,
                number,
                "",
                kind == CatalogRecord.Kind.DELETED ? 0 : SPARE_BYTES_AFTER_CHANGE);
    }

    /** The slot of a cursor, given to it if it has none. Not forced. */
    public synchronized int cursorSlot(long id, String cursor) {
        requireStream(id);
        OptionalInt slot = state.slot(id, cursor);
        if (slot.isPresent()) {
            return slot.getAsInt();
        }
        write(
                CatalogRecord.Kind.CURSOR_NAMED,
                id,
                state.freeSlot(),
                cursor,
                SPARE_BYTES_AFTER_CREATION);
        return state.slot(id, cursor).orElseThrow();
    }

    public synchronized OptionalInt findCursorSlot(long id, String cursor) {
        return state.slot(id, cursor);
    }

    /** The slots of a stream's cursors, by name. */
    public synchronized Map<String, Integer> cursorSlots(long id) {
        return state.slots(id);
    }

    /** One more than the highest cursor slot in use; 0 if no cursor was ever named. */
    public synchronized int cursorSlotsInUse() {
        return state.slotsInUse();
    }

    private void requireStream(long id) {
        if (state.stream(id) == null) {
            throw new WalException(Kind.NO_TOPIC, "the catalog has no topic with id " + id);
        }
    }

    private void write(
            CatalogRecord.Kind kind, long id, long number, String name, long reserveBytes) {
        requireWorking();
        var record = new CatalogRecord(kind, written + 1, durable, id, number, name);
        ByteBuffer bytes = CatalogFormat.bytesOf(record);
        try {
            file.reserve(
                    bytes.remaining() + reserveBytes, bytes.remaining() + spareBytes(SPARE_BYTES));
        } catch (IOException refused) {
            throw DiskErrors.of("extend the catalog", file.path(), refused);
        }
        try {
            file.append(bytes);
        } catch (IOException failed) {
            throw fail("write the catalog", failed);
        }
        written++;
        isDirty = true;
        state.apply(record);
        if (sinceSnapshot != null) {
            sinceSnapshot.add(record);
        }
    }

    private long spareBytes(int fixedBytes) {
        return fixedBytes + (long) SPARE_BYTES_PER_STREAM * state.streams().size();
    }

    /** Restores the spare room that was used while the disk was full, as far as possible. */
    public synchronized void replenish() {
        try {
            file.reserve(0, spareBytes(SPARE_BYTES));
        } catch (IOException refused) {
            // The next change tries again, and reports the error.
        }
    }

    private void requireWorking() {
        if (failure != null) {
            throw new WalException(
                    Kind.STOPPED,
                    "the catalog cannot be updated after an earlier failure: "
                            + failure.getMessage(),
                    failure);
        }
    }

    private synchronized WalException fail(String doing, IOException failed) {
        failure = DiskErrors.failed(doing, file.path(), failed);
        return failure;
    }

    /** Makes every change so far durable. On the engine's threads only. */
    public void force() {
        synchronized (forcing) {
            long upTo;
            synchronized (this) {
                requireWorking();
                upTo = written;
            }
            if (upTo == durable) {
                return;
            }
            try {
                file.force();
            } catch (IOException failed) {
                throw fail("sync the catalog", failed);
            }
            synchronized (this) {
                durable = upTo;
                isDirty = durable < written;
            }
        }
    }

    /** Whether there are changes that a power cut could take. */
    public boolean isDirty() {
        return isDirty;
    }

    /** Whether most records are obsolete. */
    public synchronized boolean isCompactionDue() {
        return written > compactAbove && written > 2 * state.recordsMax();
    }

    /**
     * Replaces the file with one that has no obsolete records. Changes continue while most of it is
     * written.
     *
     * @throws WalException FAILED if it is unknown which file is the catalog; after any other
     *     failure, the old one stays in use
     */
    public void compact(Disk disk, Path dir, long nowMillis) {
        rename(Map.of(), disk, dir, nowMillis);
    }

    /**
     * Gives streams unused names, all in one durable step. It rewrites the file like {@link
     * #compact}, and fails like it, so a rename needs no record that earlier releases cannot read.
     *
     * @param names the new names, by id
     */
    public void rename(Map<Long, String> names, Disk disk, Path dir, long nowMillis) {
        synchronized (rewriting) {
            rewrite(names, disk, dir, nowMillis);
        }
    }

    private static CatalogRecord renamed(CatalogRecord record, Map<Long, String> names) {
        String name = names.get(record.streamId());
        return name == null || record.kind() != CatalogRecord.Kind.CREATED
                ? record
                : new CatalogRecord(
                        record.kind(),
                        record.sequence(),
                        record.durable(),
                        record.streamId(),
                        record.number(),
                        name);
    }

    private void rewrite(Map<Long, String> names, Disk disk, Path dir, long nowMillis) {
        List<CatalogRecord> live;
        long nextStreamId;
        long spareBytes;
        synchronized (this) {
            live = state.records();
            nextStreamId = state.nextStreamId();
            spareBytes = spareBytes(SPARE_BYTES);
            sinceSnapshot = new ArrayList<>();
            compactAbove = written + Math.max(COMPACT_RECORDS_MIN, live.size());
        }
        CatalogFile fresh = null;
        try {
            List<CatalogRecord> records = live.stream().map(one -> renamed(one, names)).toList();
            fresh = CatalogFile.beside(disk, dir, records, nextStreamId, nowMillis);
            fresh.reserve(spareBytes, spareBytes);
            fresh.force();
            synchronized (forcing) {
                switchTo(fresh, live.size(), names, disk, dir);
            }
        } catch (IOException refused) {
            Closeables.allAfter(refused, fresh, () -> CatalogFile.deleteTemporary(disk, dir));
            throw DiskErrors.of("compact the catalog", dir, refused);
        } catch (RuntimeException | Error failed) {
            Closeables.allAfter(failed, fresh);
            throw failed;
        } finally {
            synchronized (this) {
                sinceSnapshot = null;
            }
        }
    }

    private synchronized void switchTo(
            CatalogFile fresh, long copied, Map<Long, String> names, Disk disk, Path dir)
            throws IOException {
        requireWorking();
        if (!sinceSnapshot.isEmpty()) {
            fresh.copy(sinceSnapshot, copied);
            fresh.reserve(spareBytes(SPARE_BYTES), spareBytes(SPARE_BYTES));
            fresh.force();
        }
        try {
            // Windows cannot replace a file that is open.
            file.close();
            fresh.install(disk, dir);
        } catch (IOException failed) {
            throw fail("replace the catalog", failed);
        }
        file = fresh;
        names.forEach(state::rename);
        written = copied + sinceSnapshot.size();
        durable = written;
        isDirty = false;
        compactAbove = COMPACT_RECORDS_MIN;
    }

    /** Closes the file without forcing it. */
    @Override
    public void close() {
        try {
            synchronized (forcing) {
                file.close();
            }
        } catch (IOException refused) {
            throw DiskErrors.of("close the catalog", file.path(), refused);
        }
    }
}
