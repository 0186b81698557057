package io.walrus.wal.catalog;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.disk.DiskFiles;
import io.walrus.wal.disk.FullDisk;
import io.walrus.wal.format.CatalogFormat;
import io.walrus.wal.format.CatalogRecord;
import io.walrus.wal.format.LogLayout;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.List;

/**
 * {@code catalog.log}. Zeros are written ahead of its end, so that a full disk refuses to grow the
 * file and never leaves half a record. Guarded by its owner, except for {@link #force}.
 */
final class CatalogFile implements Closeable {

    /** A new file is synced at this size, so no crash leaves a shorter one. */
    static final int FIRST_BYTES = 16 << 10;

    private static final int GROWTH_BYTES_MAX = 256 << 10;
    private static final int FILE_BYTES_MAX = 1 << 30;

    private final Path path;
    private final DiskFile file;
    private long filledBytes;
    private long end;

    private CatalogFile(Path path, DiskFile file, long filledBytes, long end) {
        this.path = path;
        this.file = file;
        this.filledBytes = filledBytes;
        this.end = end;
    }

    static CatalogFile open(Disk disk, Path dir) throws IOException {
        Path path = dir.resolve(LogLayout.CATALOG);
        DiskFile file = disk.open(path);
        try {
            return new CatalogFile(path, file, file.size(), 0);
        } catch (IOException | RuntimeException | Error failed) {
            file.close();
            throw failed;
        }
    }

    /**
     * Writes a catalogue beside the one that is there and gives it the name in one step; durable
     * when this returns.
     */
    static CatalogFile replace(Disk disk, Path dir, CatalogState state, long nowMillis)
            throws IOException {
        CatalogFile fresh = beside(disk, dir, state.records(), state.nextStreamId(), nowMillis);
        try {
            fresh.force();
            fresh.install(disk, dir);
            return fresh;
        } catch (IOException | RuntimeException | Error failed) {
            fresh.close();
            throw failed;
        }
    }

    /** Writes a catalog under a temporary name, without a sync. */
    static CatalogFile beside(
            Disk disk, Path dir, List<CatalogRecord> records, long nextStreamId, long nowMillis)
            throws IOException {
        deleteTemporary(disk, dir);
        var fresh =
                new CatalogFile(
                        dir.resolve(LogLayout.CATALOG), disk.create(temporaryIn(dir)), 0, 0);
        try {
            fresh.fill(FIRST_BYTES);
            fresh.append(
                    CatalogFormat.bytesOf(new CatalogFormat.Header(1, nextStreamId, nowMillis)));
            fresh.copy(records, 0);
            return fresh;
        } catch (IOException | RuntimeException | Error failed) {
            fresh.close();
            throw failed;
        }
    }

    /**
     * Appends records after a sequence number. All are durable before the file gets its name, so
     * they say that a gap before them is damage.
     */
    void copy(List<CatalogRecord> records, long lastSequence) throws IOException {
        long before = lastSequence;
        for (CatalogRecord one : records) {
            ByteBuffer bytes =
                    CatalogFormat.bytesOf(
                            new CatalogRecord(
                                    one.kind(),
                                    before + 1,
                                    before,
                                    one.streamId(),
                                    one.number(),
                                    one.name()));
            reserve(bytes.remaining(), bytes.remaining());
            append(bytes);
            before++;
        }
    }

    /** Durably replaces the catalog with this file, which must be synced. */
    void install(Disk disk, Path dir) throws IOException {
        disk.rename(temporaryIn(dir), path);
        disk.syncDirectory(dir);
    }

    static void deleteTemporary(Disk disk, Path dir) throws IOException {
        DiskFiles.deleteIfExists(disk, temporaryIn(dir));
    }

    private static Path temporaryIn(Path dir) {
        return dir.resolve(LogLayout.fresh(LogLayout.CATALOG));
    }

    ByteBuffer readAll() throws IOException {
        if (filledBytes > FILE_BYTES_MAX) {
            throw new IOException(
                    "the catalog must be at most %d bytes, found %d"
                            .formatted(FILE_BYTES_MAX, filledBytes));
        }
        ByteBuffer bytes = ByteBuffer.allocate((int) filledBytes).order(ByteOrder.LITTLE_ENDIAN);
        while (bytes.hasRemaining() && file.read(bytes.position(), bytes) > 0) {
            // a read may be short
        }
        return bytes.flip();
    }

    /** Makes everything from a position on zero. */
    void endAt(long position) throws IOException {
        end = position;
        ByteBuffer zeros = ByteBuffer.allocate((int) Math.max(0, filledBytes - position));
        file.write(position, zeros);
    }

    /**
     * The end is known and zeros follow it. They are written again: a power cut may have left a
     * hole in their place, which a full disk has no room for. Where it has none now, whoever
     * appends next is refused before anything of it is written.
     */
    void endsAt(long position) throws IOException {
        end = position;
        try {
            file.write(position, ByteBuffer.allocate((int) Math.max(0, filledBytes - position)));
        } catch (IOException refused) {
            if (!FullDisk.isToldBy(refused)) {
                throw refused;
            }
            filledBytes = position;
        }
    }

    /**
     * Makes room for appends. Only this can find the disk full.
     *
     * @param neededBytes the call fails if there is less room afterwards
     * @param wantedBytes the room to make if the disk allows it; at least {@code neededBytes}
     */
    void reserve(long neededBytes, long wantedBytes) throws IOException {
        if (end + wantedBytes <= filledBytes) {
            return;
        }
        long growth = Math.min(GROWTH_BYTES_MAX, Math.max(filledBytes, FIRST_BYTES));
        boolean hasGrown =
                tryFill(Math.max(filledBytes + growth, end + wantedBytes))
                        || tryFill(end + wantedBytes);
        if (!hasGrown && end + neededBytes > filledBytes) {
            fill(end + neededBytes);
        }
    }

    /** Returns false if the disk is full. */
    private boolean tryFill(long size) throws IOException {
        try {
            fill(size);
            return true;
        } catch (IOException refused) {
            if (!FullDisk.isToldBy(refused)) {
                throw refused;
            }
            return false;
        }
    }

    private void fill(long size) throws IOException {
        try {
            file.write(filledBytes, ByteBuffer.allocate((int) (size - filledBytes)));
            filledBytes = size;
        } catch (IOException refused) {
            cutBack(refused);
            throw refused;
        }
    }

    private void cutBack(IOException refused) {
        try {
            file.truncate(filledBytes);
        } catch (IOException alsoRefused) {
            // Harmless: what was filled is zeros. The first failure is more specific.
            refused.addSuppressed(alsoRefused);
        }
    }

    void append(ByteBuffer bytes) throws IOException {
        int length = bytes.remaining();
        file.write(end, bytes);
        end += length;
    }

    void force() throws IOException {
        file.force();
    }

    Path path() {
        return path;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
