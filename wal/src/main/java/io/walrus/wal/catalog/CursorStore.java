package io.walrus.wal.catalog;

import io.walrus.wal.WalException;
import io.walrus.wal.WalException.Kind;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.disk.DiskFiles;
import io.walrus.wal.disk.MappedRegion;
import io.walrus.wal.format.CursorSlotFormat;
import io.walrus.wal.format.CursorSlotFormat.Copy;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.format.Zeros;
import io.walrus.wal.health.DiskErrors;
import io.walrus.wal.health.UnsyncedBytes;
import java.io.Closeable;
import java.io.IOException;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/**
 * The positions of cursors, one slot each, in a mapped file. A set is two stores to memory: they
 * survive a crash of the process, and after {@link #force} a crash of the machine.
 *
 * <p>Any thread may call, but calls for one slot must not overlap; {@code Cursor} serializes them.
 * The monitor is held while the file grows.
 */
public final class CursorStore implements Closeable {

    private static final int FIRST_BYTES = 64 << 10;
    private static final int GROWTH_BYTES_MAX = 4 << 20;
    private static final int FILE_BYTES_MAX = 1 << 30;

    /** Neither blank nor whole: stands for bytes that were durable once and are not there. */
    private static final byte LOST = -1;

    private final Path path;
    private final DiskFile file;
    private volatile MappedRegion region;

    /** Earlier, shorter mappings, which a set may still be using. Guarded by the monitor. */
    private final List<MappedRegion> outgrown = new ArrayList<>();

    private volatile WalException failure;
    private volatile boolean closed;

    private CursorStore(Path path, DiskFile file, long bytes) throws IOException {
        this.path = path;
        this.file = file;
        this.region = file.map(bytes);
    }

    /**
     * Opens a directory's cursors, or makes the file if no cursor was ever named.
     *
     * @param slotsInUse what the catalogue knows; a file that is missing nevertheless is damage
     */
    public static CursorStore open(Disk disk, Path dir, int slotsInUse) {
        Path path = dir.resolve(LogLayout.CURSORS);
        try {
            if (!disk.exists(path)) {
                if (slotsInUse > 0) {
                    throw damaged(
                            "the cursor file is missing, although the catalog lists "
                                    + "cursors. Restore the file from a backup",
                            path,
                            0);
                }
                create(disk, dir);
            }
            new UnsyncedBytes(disk, dir).rewrite(path);
            return open(disk, path);
        } catch (IOException refused) {
            throw DiskErrors.of("open the cursor file", path, refused);
        }
    }

    private static void create(Disk disk, Path dir) throws IOException {
        Path fresh = dir.resolve(LogLayout.fresh(LogLayout.CURSORS));
        DiskFiles.deleteIfExists(disk, fresh);
        try (DiskFile file = disk.create(fresh)) {
            ByteBuffer bytes = ByteBuffer.allocate(FIRST_BYTES).order(ByteOrder.LITTLE_ENDIAN);
            writeHeader(bytes, FIRST_BYTES);
            file.write(0, bytes);
            file.force();
        }
        disk.rename(fresh, dir.resolve(LogLayout.CURSORS));
        disk.syncDirectory(dir);
    }

    private static CursorStore open(Disk disk, Path path) throws IOException {
        DiskFile file = disk.open(path);
        try {
            ByteBuffer header = DiskFiles.readStart(file, CursorSlotFormat.HEADER_BYTES);
            long forcedBytes =
                    CursorSlotFormat.forcedBytesIn(header)
                            .orElseThrow(
                                    () ->
                                            damaged(
                                                    "both copies of the cursor file's header are "
                                                            + "damaged. Restore the file from a backup",
                                                    path,
                                                    0));
            long whole = makeWhole(file, forcedBytes);
            return new CursorStore(path, file, whole);
        } catch (IOException | RuntimeException | Error failed) {
            file.close();
            throw failed;
        }
    }

    /**
     * Makes the file safe to map. What a power cut left beyond the forced bytes may be a hole, and
     * a mapped hole faults on a full disk: so it is written again as it is.
     */
    private static long makeWhole(DiskFile file, long forcedBytes) throws IOException {
        long size = file.size();
        if (size < forcedBytes) {
            fill(file, size, forcedBytes, LOST);
            size = forcedBytes;
        }
        UnsyncedBytes.rewrite(file, forcedBytes, size);
        long whole = Math.max(FIRST_BYTES, size + 63 & ~63L);
        if (size < whole) {
            fill(file, size, whole, (byte) 0);
        }
        return whole;
    }

    /**
     * The value of a slot, 0 if this stream never set it.
     *
     * @throws WalException DAMAGED if both copies are damaged; a later {@link #set} mends the slot
     */
    public long get(int slot, long streamId) {
        MappedRegion mapped = region;
        if (!mapped.pin()) {
            throw alreadyClosed();
        }
        try {
            return get(mapped.bytes(), slot, streamId);
        } finally {
            mapped.unpin();
        }
    }

    private long get(ByteBuffer bytes, int slot, long streamId) {
        long position = CursorSlotFormat.positionOf(slot);
        if (position + CursorSlotFormat.SLOT_BYTES > bytes.limit()) {
            return 0;
        }
        int at = (int) position;
        Copy newest = newest(bytes, at, slot);
        if (newest == null && !isBlank(bytes, at)) {
            throw damaged(
                    ("both copies of the cursor in slot %d are damaged. "
                                    + "Seek the cursor to an offset to repair it")
                            .formatted(slot),
                    path,
                    at);
        }
        return newest == null || newest.streamId() != streamId ? 0 : newest.value();
    }

    /** One blank copy is enough: the other one was then torn in its very first set. */
    private static boolean isBlank(ByteBuffer bytes, int at) {
        return CursorSlotFormat.isBlank(bytes, at)
                || CursorSlotFormat.isBlank(bytes, at + CursorSlotFormat.COPY_BYTES);
    }

    private static Copy newest(ByteBuffer bytes, int at, int slot) {
        Copy first = CursorSlotFormat.copyAt(bytes, at, slot);
        Copy second = CursorSlotFormat.copyAt(bytes, at + CursorSlotFormat.COPY_BYTES, slot);
        if (first == null || second == null) {
            return first == null ? second : first;
        }
        return first.sequence() >= second.sequence() ? first : second;
    }

    /**
     * Sets a slot: no system call, unless the file has to grow for it.
     *
     * @throws WalException FULL if there is no space to grow; the slots that there are go on
     */
    public void set(int slot, long streamId, long value) {
        requireWorking();
        long position = CursorSlotFormat.positionOf(slot);
        if (position + CursorSlotFormat.SLOT_BYTES > region.bytes().limit()) {
            growFor(position + CursorSlotFormat.SLOT_BYTES);
        }
        ByteBuffer bytes = region.bytes();
        int at = (int) position;
        var next = new Copy(lastSequence(bytes, at, slot) + 1, value, streamId);
        write(bytes, at, CursorSlotFormat.bytesOf(slot, next));
    }

    /** Where both copies agree, it does not matter which of them is whole. */
    private static long lastSequence(ByteBuffer bytes, int at, int slot) {
        long first = CursorSlotFormat.sequenceAt(bytes, at);
        if (first > 0
                && first == CursorSlotFormat.sequenceAt(bytes, at + CursorSlotFormat.COPY_BYTES)) {
            return first;
        }
        Copy newest = newest(bytes, at, slot);
        return newest == null ? 0 : newest.sequence();
    }

    /**
     * The second copy is changed after the first is complete, so a kill leaves one of them whole.
     */
    private static void write(ByteBuffer bytes, int at, ByteBuffer copy) {
        bytes.put(at, copy, 0, CursorSlotFormat.COPY_BYTES);
        VarHandle.storeStoreFence();
        bytes.put(at + CursorSlotFormat.COPY_BYTES, copy, 0, CursorSlotFormat.COPY_BYTES);
    }

    /**
     * Makes slots blank that no cursor has. A power cut may have taken a cursor's name and left its
     * value, and the next cursor that gets the slot must not find that.
     *
     * @return whether there were any; durable with the next force
     */
    public boolean clearUnused(Set<Integer> used) {
        ByteBuffer bytes = region.bytes();
        boolean any = false;
        int slots = (bytes.limit() - CursorSlotFormat.HEADER_BYTES) / CursorSlotFormat.SLOT_BYTES;
        ByteBuffer view = bytes.duplicate();
        for (int slot = 0; slot < slots; slot++) {
            int at = (int) CursorSlotFormat.positionOf(slot);
            int blank = Zeros.from(view, at, bytes.limit() - at) / CursorSlotFormat.SLOT_BYTES;
            if (blank > 0) {
                slot += blank - 1;
            } else if (!used.contains(slot)) {
                for (int in = 0; in < CursorSlotFormat.SLOT_BYTES; in += Long.BYTES) {
                    bytes.putLong(at + in, 0);
                }
                any = true;
            }
        }
        return any;
    }

    /**
     * Makes both copies of everything whole again, if one is. A power cut may have left one of them
     * damaged or older, and the next one may tear the other while it is being set: so nothing may
     * be set before this is forced.
     */
    public void mend(Set<Integer> used) {
        ByteBuffer bytes = region.bytes();
        mendHeader(bytes);
        for (int slot : used) {
            long position = CursorSlotFormat.positionOf(slot);
            if (position + CursorSlotFormat.SLOT_BYTES <= bytes.limit()) {
                mend(bytes, (int) position, slot);
            }
        }
    }

    private static void mendHeader(ByteBuffer bytes) {
        if (!areAlike(bytes, 0)) {
            writeHeader(bytes, CursorSlotFormat.forcedBytesIn(bytes).orElse(bytes.limit()));
        }
    }

    private static void mend(ByteBuffer bytes, int at, int slot) {
        Copy newest = areAlike(bytes, at) ? null : newest(bytes, at, slot);
        if (newest != null) {
            // One of them gets the bytes that it has.
            write(bytes, at, CursorSlotFormat.bytesOf(slot, newest));
        }
    }

    private static boolean areAlike(ByteBuffer bytes, int at) {
        int length = CursorSlotFormat.COPY_BYTES;
        return bytes.slice(at, length).equals(bytes.slice(at + length, length));
    }

    private synchronized void growFor(long bytesNeeded) {
        int size = region.bytes().limit();
        if (bytesNeeded <= size) {
            return;
        }
        long grown = Math.max(bytesNeeded + 63 & ~63L, size + Math.min(size, GROWTH_BYTES_MAX));
        if (grown > FILE_BYTES_MAX) {
            throw new WalException(
                    Kind.IO,
                    "too many cursors: %s would grow to %d bytes, and the limit is %d"
                            .formatted(path, grown, FILE_BYTES_MAX));
        }
        try {
            fill(file, size, grown, (byte) 0);
            MappedRegion longer = file.map(grown);
            outgrown.add(region);
            region = longer;
        } catch (IOException refused) {
            throw DiskErrors.of("extend the cursor file", path, refused);
        }
    }

    private static void fill(DiskFile file, long from, long to, byte with) throws IOException {
        var bytes = new byte[(int) (to - from)];
        Arrays.fill(bytes, with);
        try {
            file.write(from, ByteBuffer.wrap(bytes));
        } catch (IOException refused) {
            try {
                file.truncate(from);
            } catch (IOException alsoRefused) {
                refused.addSuppressed(alsoRefused);
            }
            throw refused;
        }
    }

    /** Makes every set that returned before durable. On the engine's threads only. */
    public synchronized void force() {
        requireWorking();
        try {
            file.force();
        } catch (IOException failed) {
            failure = DiskErrors.failed("sync the cursor file", path, failed);
            throw failure;
        }
        // Known to later openings from the next force on: a file shorter than this lost something.
        ByteBuffer bytes = region.bytes();
        if (CursorSlotFormat.forcedBytesIn(bytes).orElse(-1) != bytes.limit()) {
            writeHeader(bytes, bytes.limit());
        }
    }

    private static void writeHeader(ByteBuffer file, long forcedBytes) {
        CursorSlotFormat.writeHeaderCopy(file, 0, forcedBytes);
        VarHandle.storeStoreFence();
        CursorSlotFormat.writeHeaderCopy(file, CursorSlotFormat.COPY_BYTES, forcedBytes);
    }

    private void requireWorking() {
        if (closed) {
            throw alreadyClosed();
        }
        if (failure != null) {
            throw new WalException(
                    Kind.STOPPED,
                    "cursors cannot be updated after an earlier failure: " + failure.getMessage(),
                    failure);
        }
    }

    private static WalException alreadyClosed() {
        return new WalException(Kind.CLOSED, "the log is closed; reopen it to use its cursors");
    }

    private static WalException damaged(String message, Path file, long position) {
        return new WalException(Kind.DAMAGED, message, file, position, null);
    }

    /** Refuses later sets, so that the caller can wait for the running ones before it closes. */
    public void refuseSets() {
        closed = true;
    }

    /**
     * Unmaps and closes the file without forcing it. No {@link #set} may be running: sets do not
     * pin the mapping, because all consumers would contend for the pin.
     */
    @Override
    public synchronized void close() {
        closed = true;
        outgrown.forEach(MappedRegion::close);
        region.close();
        try {
            file.close();
        } catch (IOException refused) {
            throw DiskErrors.of("close the cursor file", path, refused);
        }
    }
}
