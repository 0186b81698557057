package io.walrus.wal.commit;

import io.walrus.wal.disk.Closeables;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.disk.DiskFiles;
import io.walrus.wal.disk.FullDisk;
import io.walrus.wal.file.FileFactory;
import io.walrus.wal.format.JournalHeader;
import io.walrus.wal.format.LogLayout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.IntSupplier;

/**
 * The write-ahead journal that all streams share: one write and one sync make a group of appends
 * durable. Its files are pre-written. When one is full the next takes over, and a full file is
 * reused after a checkpoint has synced the stream files.
 *
 * <p>{@link #write} and {@link #force} are called by the committer only. The monitor guards the
 * lists of files and is held briefly. {@code checkpointing} is held while a checkpoint runs, {@code
 * making} while a file is created or reset, so the journal can grow during a checkpoint; the
 * committer waits for either only if it has no file left. Files are used in the order of their
 * sequence numbers, which are assigned under {@code making}.
 */
public final class Journal {

    private static final int FIRST_BYTES = JournalHeader.FILE_BYTES_MIN;
    private static final int GROWTH = 4;

    private static final int FILLED_AT_ONCE_BYTES = 1 << 20;

    /** Number of largest files that may wait for a checkpoint before the journal stops growing. */
    private static final int RETIRED_FILES_MAX = 2;

    /**
     * A long checkpoint frees several files; creating them again would cost more than keeping them.
     */
    private static final int SPARES_MAX = 2;

    /**
     * A checkpoint syncs each busy stream file, and writes its last pages a second time. With many
     * of them it runs less often: the limits above count once for every so many files.
     */
    private static final int STREAM_FILES_PER_SCALE = 250;

    private static final int SCALE_MAX = 4;

    private static final String TEMPORARY = "next.tmp";

    private final Disk disk;
    private final Path dir;
    private final IntSupplier salts;
    private final int largestBytes;
    private final ReentrantLock checkpointing = new ReentrantLock();
    private final ReentrantLock making = new ReentrantLock();
    private final Deque<JournalFile> retired = new ArrayDeque<>();
    private final Deque<JournalFile> spares = new ArrayDeque<>();
    private volatile int spareCount;
    private volatile int scale = 1;

    /** The disk was full; not retried before the active file is full. */
    private volatile boolean spareRefused;

    /** The committer has no file, so every append is waiting. */
    private volatile boolean isRotating;

    private final JournalWriter writer;
    private JournalFile active;
    private long lastSequence;
    private volatile long retiredBytes;
    private volatile int position;
    private int groupStart;
    private long writtenBytes;

    private record JournalFile(Path path, DiskFile file, int sizeBytes, JournalHeader header) {}

    /**
     * Starts with a new file, whose sequence number follows all earlier ones.
     *
     * @param fileBytes how big files of this log get: the journal's get no bigger, if they hold a
     *     frame at all
     */
    public Journal(Disk disk, Path dir, IntSupplier salts, long lastSequence, long fileBytes)
            throws IOException {
        this.disk = disk;
        this.dir = dir;
        this.salts = salts;
        this.writer = new JournalWriter(disk);
        this.largestBytes = JournalHeader.largestFileBytes(fileBytes);
        this.lastSequence = lastSequence;
        this.active = create(FIRST_BYTES);
        this.position = JournalHeader.BYTES;
        this.groupStart = JournalHeader.BYTES;
    }

    private JournalFile create(int sizeBytes) throws IOException {
        var header = new JournalHeader(++lastSequence, salts.getAsInt());
        deleteTemporary();
        Path temporary = dir.resolve(TEMPORARY);
        DiskFile file = disk.awaitingFiles(() -> disk.create(temporary));
        try {
            fillGradually(file, sizeBytes);
            file.write(0, header.copy());
            file.write(JournalHeader.SECOND_AT, header.copy());
            file.force();
            Path path = dir.resolve(LogLayout.journalFile(header.sequence()));
            disk.rename(temporary, path);
            disk.syncDirectory(dir);
            return new JournalFile(path, file, sizeBytes, header);
        } catch (IOException | RuntimeException | Error failed) {
            file.close();
            throw failed;
        }
    }

    /**
     * Syncs a large file in steps with pauses, because each append waits for what the disk is
     * writing; without pauses once the active file is nearly full. If the appends are already
     * waiting for the file, each further step would only delay them by another sync.
     */
    private void fillGradually(DiskFile file, int sizeBytes) throws IOException {
        for (int from = 0; from < sizeBytes; from += FILLED_AT_ONCE_BYTES) {
            long started = System.nanoTime();
            FileFactory.fill(file, from, Math.min(sizeBytes, from + FILLED_AT_ONCE_BYTES));
            if (sizeBytes > FILLED_AT_ONCE_BYTES && !isRotating) {
                file.force();
                if (position < active.sizeBytes() / 4 * 3) {
                    LockSupport.parkNanos(System.nanoTime() - started);
                }
            }
        }
    }

    private void deleteTemporary() throws IOException {
        Path temporary = dir.resolve(TEMPORARY);
        DiskFiles.deleteIfExists(disk, temporary);
    }

    int salt() {
        return active.header().salt();
    }

    /** Bytes that still fit into the active file. */
    int room() {
        return active.sizeBytes() - position;
    }

    void write(ByteBuffer records) throws IOException {
        int bytes = records.remaining();
        writer().write(position, records);
        wrote(bytes);
    }

    private JournalWriter writer() throws IOException {
        if (position == JournalHeader.BYTES) {
            writer.begin(active.path(), active.file(), active.sizeBytes());
        }
        return writer;
    }

    private void wrote(int bytes) {
        position += bytes;
        writtenBytes += bytes;
    }

    /** Bytes that were written since the log was opened. Committer only. */
    long writtenBytes() {
        return writtenBytes;
    }

    /** As {@link #write}, then {@link #force}. */
    void writeAndForce(ByteBuffer records) throws IOException {
        int bytes = records.remaining();
        writer().writeAndForce(position, records);
        wrote(bytes);
        groupStart = position;
    }

    void force() throws IOException {
        active.file().force();
        groupStart = position;
    }

    /** Position of the first record that is not synced. */
    int groupStart() {
        return groupStart;
    }

    /**
     * Whether the next file should be created: there is none, and the active file is half full, or
     * so small that it will be full before a larger one is ready. Not if many files wait for a
     * checkpoint, because a replay would read all of them. Committer only.
     */
    boolean wantsSpare() {
        int size = active.sizeBytes();
        boolean grows = FIRST_BYTES < size && size * GROWTH < largestBytes;
        return spareCount == 0 && !spareRefused && mayGrow() && (grows || position > size / 2);
    }

    private boolean mayGrow() {
        return retiredBytes < (long) scale * RETIRED_FILES_MAX * largestBytes;
    }

    /**
     * Whether retired files add up to the largest file size, times the scale. Earlier checkpoints
     * would cost more than they free: with many streams, each would sync all their files.
     */
    boolean wantsCheckpoint() {
        return retiredBytes >= (long) scale * largestBytes;
    }

    /** Sets the limits for so many busy stream files. */
    void scaleFor(int dirtyFiles) {
        scale = Math.max(1, Math.min(SCALE_MAX, dirtyFiles / STREAM_FILES_PER_SCALE));
    }

    /** Creates the next file, larger than the active one, unless the disk is full. */
    void prepareSpare() throws IOException {
        making.lock();
        try {
            if (spareCount == 0) {
                int grown = Math.min(largestBytes, activeBytes() * GROWTH);
                if (disk.availableBytes(dir) > 4L * grown) {
                    createSpare(grown);
                }
            }
        } finally {
            making.unlock();
        }
    }

    /** The disk may fill up meanwhile, or a quota may be lower than the reported space. */
    private void createSpare(int sizeBytes) throws IOException {
        try {
            keep(create(sizeBytes));
        } catch (IOException refused) {
            if (!FullDisk.isToldBy(refused)) {
                throw refused;
            }
            spareRefused = true;
            deleteTemporary();
        }
    }

    private synchronized void keep(JournalFile spare) {
        spares.add(spare);
        spareCount = spares.size();
    }

    private synchronized int activeBytes() {
        return active.sizeBytes();
    }

    /**
     * The active file is full and synced: continues in the next one. If there is none, a checkpoint
     * frees the active file.
     */
    void rotate(Syncer syncer) throws IOException {
        isRotating = true;
        try {
            activateNext(syncer);
        } finally {
            isRotating = false;
        }
        position = JournalHeader.BYTES;
        groupStart = JournalHeader.BYTES;
        spareRefused = false;
    }

    private void activateNext(Syncer syncer) throws IOException {
        if (spareCount == 0 && mayGrow()) {
            // It may be in the making: to wait for that is less than a checkpoint.
            prepareSpare();
        }
        if (!goOnInSpare()) {
            checkpointing.lock();
            try {
                if (!goOnInSpare()) {
                    checkpoint(syncer);
                    goOnOrStartAgain();
                }
            } finally {
                checkpointing.unlock();
            }
        }
    }

    /** A spare file has a lower sequence number, so it is used first. */
    private void goOnOrStartAgain() throws IOException {
        making.lock();
        try {
            if (!goOnInSpare()) {
                startAgain();
            }
        } finally {
            making.unlock();
        }
    }

    private synchronized boolean goOnInSpare() {
        JournalFile spare = spares.poll();
        if (spare == null) {
            return false;
        }
        spareCount = spares.size();
        retired.add(active);
        retiredBytes += active.sizeBytes();
        active = spare;
        return true;
    }

    private synchronized void startAgain() throws IOException {
        active = restart(active);
    }

    /**
     * Syncs the stream files, then frees the journal files that were retired before, oldest first.
     */
    public void checkpoint(Syncer syncer) throws IOException {
        checkpointing.lock();
        try {
            List<JournalFile> done = retiredByNow();
            scaleFor(syncer.dirtyFiles());
            syncer.syncAll();
            for (JournalFile file : done) {
                free(file);
            }
        } finally {
            checkpointing.unlock();
        }
    }

    private synchronized List<JournalFile> retiredByNow() {
        return List.copyOf(retired);
    }

    private void free(JournalFile done) throws IOException {
        making.lock();
        try {
            if (spareCount < scale * SPARES_MAX && done.sizeBytes() >= activeBytes()) {
                keep(restart(done));
            } else {
                remove(done);
            }
            forget(done);
        } finally {
            making.unlock();
        }
    }

    private synchronized void forget(JournalFile done) {
        retired.remove(done);
        retiredBytes -= done.sizeBytes();
    }

    /** Resets a file: with a new salt none of its records are valid. */
    private JournalFile restart(JournalFile file) throws IOException {
        var header = new JournalHeader(++lastSequence, salts.getAsInt());
        file.file().write(0, header.copy());
        file.file().force();
        file.file().write(JournalHeader.SECOND_AT, header.copy());
        file.file().force();
        return new JournalFile(file.path(), file.file(), file.sizeBytes(), header);
    }

    private void remove(JournalFile file) throws IOException {
        file.file().close();
        disk.delete(file.path());
        disk.syncDirectory(dir);
    }

    /** Discards the journal; everything in it is durable in the stream files. */
    public void clear() throws IOException {
        making.lock();
        try {
            startAgain();
        } finally {
            making.unlock();
        }
    }

    public synchronized void close() throws IOException {
        List<JournalFile> all = new ArrayList<>(retired);
        all.add(active);
        all.addAll(spares);
        try (writer) {
            Closeables.all(all.stream().map(JournalFile::file).toList());
        }
    }

    public synchronized long bytes() {
        long total = active.sizeBytes();
        for (JournalFile file : retired) {
            total += file.sizeBytes();
        }
        for (JournalFile file : spares) {
            total += file.sizeBytes();
        }
        return total;
    }
}
