package io.walrus.wal.file;

import io.walrus.wal.WalException;
import io.walrus.wal.format.FileHeader;
import io.walrus.wal.format.FrameFormat;
import io.walrus.wal.format.LittleEndian;
import io.walrus.wal.format.SharedRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The frames that one topic has in shared files. Readers see them as a file of their own: each has
 * the position that it would have there, and is rebuilt from its record when it is read.
 *
 * <p>The monitor guards the table of frames. No other lock is taken and no file is read under it.
 */
public final class SharedFrames implements FileIo {
    /** The file id of lost entries for which no record has been written yet. */
    public static final int NO_FILE = -1;

    // The columns of the table. Offsets are relative to the base offset.
    private static final int OFFSET = 0;
    private static final int POSITION = 1;
    private static final int FILE = 2;
    private static final int FILE_POSITION = 3;
    private static final int COLUMNS = 4;

    private final SharedFiles files;
    private final Path dir;
    private final long streamId;
    private final long baseOffset;
    private int[] table = {};
    private int rows;
    private int endOffset;
    private int endPosition = FileHeader.BYTES;
    private boolean isClosed;

    /** Set by the topic's first append since the log was opened; guarded by the topic's lock. */
    private long logBytesAtStart = -1;

    private int positionAtStart;

    /**
     * A frame of the topic and the place of its record.
     *
     * @param position where readers see the frame
     * @param bytes the padded length of the frame
     */
    public record Slot(
            long firstOffset, int count, int position, int bytes, int fileId, int filePosition) {}

    /** A verified record. The body is valid until the next read through the same view. */
    public record Stored(SharedRecord record, ByteBuffer body) {}

    SharedFrames(SharedFiles files, Path dir, long streamId, long baseOffset) {
        this.files = files;
        this.dir = dir;
        this.streamId = streamId;
        this.baseOffset = baseOffset;
    }

    public long streamId() {
        return streamId;
    }

    /** Adds the next frame, and returns the position after it. */
    public synchronized int add(
            int count, int bodyBytes, SharedFiles.@Nullable Usage file, int filePosition) {
        makeRoom();
        int at = rows++ * COLUMNS;
        table[at + POSITION] = endPosition;
        table[at + FILE] = file == null ? NO_FILE : file.id();
        table[at + FILE_POSITION] = filePosition;
        endOffset += count;
        endPosition += FrameFormat.padded(FrameFormat.HEADER_BYTES + bodyBytes);
        if (file != null) {
            file.liveBytes().addAndGet(SharedRecord.storedBytes(bodyBytes));
        }
        return endPosition;
    }

    /** Begins the next row. An early call keeps its cache misses out of the shared log's lock. */
    public synchronized void makeRoom() {
        if (rows * COLUMNS == table.length) {
            replaceTable(Arrays.copyOf(table, (rows + rows / 2 + 2) * COLUMNS));
        }
        table[rows * COLUMNS + OFFSET] = endOffset;
    }

    private void replaceTable(int[] next) {
        files.tableGrew((long) Integer.BYTES * (next.length - table.length));
        table = next;
    }

    /**
     * Returns whether the topic has written both a minimum and a given part of all that its shared
     * log has received meanwhile. The caller holds the topic's lock.
     */
    public boolean isBusy(int usedBytes, long logBytes, int bytesMin, int part) {
        if (logBytesAtStart < 0) {
            logBytesAtStart = logBytes;
            positionAtStart = usedBytes;
        }
        long written = (long) usedBytes - positionAtStart;
        return written >= bytesMin && written * part > logBytes - logBytesAtStart;
    }

    /** Releases the frames that end at or before an offset. The truncation must be durable. */
    public synchronized void dropBefore(long offset) {
        int count = 0;
        while (count < rows
                && slot(count).count() > 0
                && slot(count).firstOffset() + slot(count).count() <= offset) {
            count++;
        }
        dropRows(count);
    }

    private void dropRows(int count) {
        for (int row = 0; row < count; row++) {
            release(slot(row));
        }
        if (count > 0) {
            replaceTable(Arrays.copyOfRange(table, count * COLUMNS, rows * COLUMNS));
            rows -= count;
        }
    }

    private void release(Slot slot) {
        SharedFiles.Usage file = files.find(slot.fileId());
        if (file != null) {
            file.liveBytes().addAndGet(-(slot.bytes() + SharedRecord.BYTES));
            file.deadBytes().addAndGet(slot.bytes() + SharedRecord.BYTES);
        }
    }

    /** Returns the frames whose file id matches, in order. */
    public synchronized List<Slot> slotsIn(IntPredicate fileIds) {
        List<Slot> slots = new ArrayList<>();
        for (int row = 0; row < rows; row++) {
            if (fileIds.test(table[row * COLUMNS + FILE])) {
                slots.add(slot(row));
            }
        }
        return slots;
    }

    /** Points a frame to a copy of its record, unless the frame has been released meanwhile. */
    public synchronized void moved(Slot slot, SharedFiles.Usage to, int filePosition) {
        int row = floor(POSITION, slot.position());
        if (row < 0) {
            to.deadBytes().addAndGet(slot.bytes() + SharedRecord.BYTES);
            return;
        }
        release(slot);
        to.liveBytes().addAndGet(slot.bytes() + SharedRecord.BYTES);
        table[row * COLUMNS + FILE] = to.id();
        table[row * COLUMNS + FILE_POSITION] = filePosition;
    }

    private Slot slot(int row) {
        int at = row * COLUMNS;
        boolean isLast = row + 1 == rows;
        return new Slot(
                baseOffset + table[at + OFFSET],
                (isLast ? endOffset : table[at + COLUMNS + OFFSET]) - table[at + OFFSET],
                table[at + POSITION],
                (isLast ? endPosition : table[at + COLUMNS + POSITION]) - table[at + POSITION],
                table[at + FILE],
                table[at + FILE_POSITION]);
    }

    /** Returns the last row whose value in a column is at most the given one, or -1. */
    private int floor(int column, long value) {
        int low = -1;
        int high = rows - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (table[middle * COLUMNS + column] <= value) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    /** Returns the frame that holds an offset. */
    synchronized Slot slotOf(long offset) throws NoSuchFileException {
        if (!isClosed && offset >= baseOffset + endOffset) {
            throw new WalException(
                    WalException.Kind.DAMAGED,
                    "entry %d is missing from the shared files".formatted(offset),
                    dir,
                    0,
                    null);
        }
        return require(floor(OFFSET, offset - baseOffset));
    }

    private synchronized Slot slotAt(int position) throws NoSuchFileException {
        return require(floor(POSITION, position));
    }

    private Slot require(int row) throws NoSuchFileException {
        if (row < 0) {
            throw new NoSuchFileException(dir.toString(), null, "the entry was removed");
        }
        return slot(row);
    }

    /** Returns null if the record is lost or its file has been deleted. */
    @Nullable StreamFile fileOf(Slot slot) {
        SharedFiles.Usage usage = files.find(slot.fileId());
        return usage == null ? null : usage.file();
    }

    /** Reads a record through a view of its file. Returns null if it is lost or damaged. */
    @Nullable Stored storedIn(StreamFile file, FileView from, Slot slot, CRC32C crc)
            throws IOException {
        int frameBytes = from.wholeFrameBytes(file, slot.filePosition(), crc);
        int bodyAt = FrameFormat.HEADER_BYTES + SharedRecord.BYTES;
        if (frameBytes < bodyAt) {
            return null;
        }
        int at = slot.filePosition() - from.base;
        var record = SharedRecord.read(from.bytes, at + FrameFormat.HEADER_BYTES);
        boolean isExpected =
                record.streamId() == streamId
                        && record.firstOffset() == slot.firstOffset()
                        && !record.has(SharedRecord.LOST);
        return isExpected
                ? new Stored(record, from.bytes.slice(at + bodyAt, frameBytes - bodyAt))
                : null;
    }

    WalException damaged(Slot slot) {
        StreamFile file = fileOf(slot);
        return new WalException(
                WalException.Kind.DAMAGED,
                "entry %d is damaged".formatted(slot.firstOffset()),
                file == null ? dir : file.path(),
                slot.filePosition(),
                null);
    }

    /** Returns a reader for one thread. */
    public View view() {
        return new View();
    }

    @Override
    public FileView window(StreamFile.Used used) {
        return view();
    }

    /** Releases all frames. */
    @Override
    public synchronized void close() {
        isClosed = true;
        dropRows(rows);
        trim(0);
        files.closed(this);
    }

    @Override
    public ByteBuffer reserve(int position, int length) {
        throw writtenElsewhere();
    }

    @Override
    public void fill(int from, int to) {
        throw writtenElsewhere();
    }

    @Override
    public int index(int position) {
        throw writtenElsewhere();
    }

    @Override
    public void commit(int position, int length) {
        throw writtenElsewhere();
    }

    @Override
    public void force(int usedBytes) {
        throw writtenElsewhere();
    }

    private static IllegalStateException writtenElsewhere() {
        return new IllegalStateException(
                "shared frames are written and synced by their shared log");
    }

    @Override
    public void release() {}

    @Override
    public synchronized void trim(int usedBytes) {
        if (rows * COLUMNS < table.length) {
            replaceTable(Arrays.copyOf(table, rows * COLUMNS));
        }
    }

    /** Loads one frame at a time. */
    public final class View extends FileView {
        private final CRC32C crc = new CRC32C();
        private @Nullable StreamFile viewed;
        private @Nullable FileView below;

        private View() {
            forget();
        }

        @Override
        boolean read(int position, int length) throws IOException {
            while (true) {
                Slot slot = slotAt(position);
                try {
                    look(frame(slot), slot.position());
                    return isLoaded(position, length);
                } catch (IOException failed) {
                    // The cleaner may have moved the record and deleted its file.
                    if (slotAt(position).equals(slot)) {
                        throw failed;
                    }
                }
            }
        }

        /**
         * Returns a frame as it would be in a file of its own.
         *
         * @throws WalException DAMAGED if its record is lost
         */
        public ByteBuffer frame(Slot slot) throws IOException {
            Stored stored = stored(slot);
            if (stored == null) {
                throw damaged(slot);
            }
            int bodyBytes = stored.body().remaining();
            ByteBuffer frame = LittleEndian.allocate(FrameFormat.HEADER_BYTES + bodyBytes);
            frame.put(FrameFormat.HEADER_BYTES, stored.body(), 0, bodyBytes);
            SharedRecord record = stored.record();
            FrameFormat.seal(
                    frame,
                    frame.duplicate(),
                    crc,
                    0,
                    frame.capacity(),
                    (int) streamId,
                    0,
                    record.firstOffset(),
                    record.timestampMillis(),
                    record.count(),
                    record.flags() & FrameFormat.FLAG_BATCH,
                    0);
            return frame;
        }

        /** Reads and verifies the record of a frame. Returns null if it is lost or damaged. */
        public @Nullable Stored stored(Slot slot) throws IOException {
            if (slot.fileId() == NO_FILE) {
                return null;
            }
            StreamFile file = fileOf(slot);
            if (file == null) {
                throw new NoSuchFileException(dir.toString(), null, "the file was deleted");
            }
            return storedIn(file, viewOf(file), slot, crc);
        }

        private FileView viewOf(StreamFile file) throws IOException {
            FileView known = below;
            if (known == null || viewed != file) {
                known = file.bytes().window(file::usedBytes);
                below = known;
                viewed = file;
            }
            return known;
        }
    }
}
