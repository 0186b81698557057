package io.walrus.wal.file;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.disk.DiskFiles;
import io.walrus.wal.format.LogLayout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Lends memory and disk space to the shared files that use {@link DirectFileIo}. A file that gets
 * none is written like any other. Thread-safe; the monitor is held while a slot is chosen and its
 * spare file is created.
 */
public final class DirectFiles {
    /** The current file, the previous one until it is synced, and the next one. */
    private static final int SLOTS_MAX = 3;

    /** A spare file takes at most this fraction of the free space. */
    private static final int PART_OF_FREE_SPACE = 4;

    private final Disk disk;
    private final Path dir;
    private final int fileBytes;
    private final long slotsMax;
    private final List<Slot> slots = new CopyOnWriteArrayList<>();
    private volatile boolean isEnabled;

    /** Memory for one whole file, and a spare file of zeros that has the same size. */
    static final class Slot {
        final ByteBuffer image;
        final ByteBuffer lastBlock = aligned(Disk.BLOCK_BYTES);
        final Path spare;
        volatile boolean hasSpare;
        volatile BooleanSupplier isFree = () -> true;

        private Slot(int fileBytes, Path spare) {
            this.image = aligned(fileBytes);
            this.spare = spare;
        }

        private static ByteBuffer aligned(int bytes) {
            return ByteBuffer.allocateDirect(bytes + Disk.BLOCK_BYTES)
                    .alignedSlice(Disk.BLOCK_BYTES)
                    .slice(0, bytes)
                    .order(ByteOrder.LITTLE_ENDIAN);
        }
    }

    public DirectFiles(Disk disk, Path log, int fileBytes) {
        this.disk = disk;
        // Every version deletes unknown files there first, so the replay can use their space.
        this.dir = log.resolve(LogLayout.JOURNAL);
        this.fileBytes = fileBytes;
        this.slotsMax = Math.min(SLOTS_MAX, BufferMemory.defaultBytesMax() / fileBytes);
    }

    /** Applies to the files that are created from now on. */
    public void enable() {
        isEnabled = fileBytes % Disk.BLOCK_BYTES == 0;
    }

    /** Returns null if a new file of this size must go through the page cache. */
    @Nullable Slot acquire(int sizeBytes) throws IOException {
        return isEnabled && sizeBytes == fileBytes ? acquire() : null;
    }

    private synchronized @Nullable Slot acquire() throws IOException {
        Slot slot = freeSlot();
        if (slot == null || !(slot.hasSpare || createSpare(slot))) {
            return null;
        }
        slot.isFree = () -> false;
        return slot;
    }

    private @Nullable Slot freeSlot() {
        for (Slot slot : slots) {
            if (slot.isFree.getAsBoolean()) {
                return slot;
            }
        }
        if (slots.size() == slotsMax) {
            return null;
        }
        var slot = new Slot(fileBytes, dir.resolve("spare-" + slots.size() + ".tmp"));
        slots.add(slot);
        return slot;
    }

    private boolean createSpare(Slot slot) throws IOException {
        if (disk.availableBytes(dir) / PART_OF_FREE_SPACE < fileBytes) {
            return false;
        }
        try (DiskFile spare = disk.create(slot.spare)) {
            FileFactory.fill(spare, 0, fileBytes);
            spare.force();
            slot.hasSpare = true;
        } catch (IOException refused) {
            deleteSpare(slot);
        }
        return slot.hasSpare;
    }

    private void deleteSpare(Slot slot) throws IOException {
        slot.hasSpare = false;
        DiskFiles.deleteIfExists(disk, slot.spare);
    }

    /** Deletes the spare files. Every frame must be in its file, and no append may follow. */
    public synchronized void clear() throws IOException {
        isEnabled = false;
        for (Slot slot : slots) {
            deleteSpare(slot);
        }
    }

    public long bytesOnDisk() {
        return slots.stream().filter(slot -> slot.hasSpare).count() * fileBytes;
    }
}
