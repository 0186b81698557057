package io.walrus.wal.stream;

import io.walrus.wal.WalException;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.file.ReservedSpace;
import io.walrus.wal.file.SharedFiles;
import io.walrus.wal.file.SharedFrames;
import io.walrus.wal.file.StreamFile;
import io.walrus.wal.format.FrameFormat;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.format.SharedIndex;
import io.walrus.wal.format.SharedRecord;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A hidden stream whose entries are the frames of many small topics. It is journaled, synced and
 * recovered like any other stream, so its records are exactly as durable as a topic's own frames.
 *
 * <p>It also writes {@link SharedIndex indexes}: of each full file at the start of the next one, of
 * the current file as it grows, and of the last records when the log is closed.
 *
 * <p>The stream's lock guards the state. It is taken after a topic's lock.
 */
public final class SharedLog {
    private static final int ITEMS_PER_INDEX = 256;

    /**
     * The distance from an index to the records that it lists, so that one bad sector spares one.
     */
    private static final int ITEMS_LAG = 64;

    /** A few microseconds. An append holds the lock for less time than a thread switch takes. */
    private static final int SPINS_MAX = 100;

    private final Stream stream;
    private final SharedFiles files;
    private final Runnable onNewFile;
    private SharedFiles.@Nullable Usage current;

    /** The records of the current file. */
    private final SharedIndex.Items items = new SharedIndex.Items();

    private int indexedItems;
    private long indexedTo;
    private volatile long writtenBytes;

    SharedLog(Stream stream, SharedFiles files, Runnable onNewFile) {
        this.stream = stream;
        this.files = files;
        this.onNewFile = onNewFile;
    }

    public Stream stream() {
        return stream;
    }

    public boolean isReserved() {
        return LogLayout.isReservedSharedLog(stream.name());
    }

    /** Sets the records that recovery found in the last file, and how far they are indexed. */
    public void resume(List<SharedIndex.Item> found, long indexedUpTo) {
        StreamFile last = stream.chain().last();
        if (last != null) {
            current = files.of(last);
            items.clear();
            found.forEach(
                    item ->
                            items.add(
                                    item.record(),
                                    item.position(),
                                    item.bodyBytes(),
                                    item.offset()));
            indexedTo = Math.max(last.firstOffset(), Math.min(indexedUpTo, stream.nextOffset()));
            indexedItems = (int) found.stream().filter(item -> item.offset() < indexedTo).count();
        }
    }

    /** Returns the files, once the append in progress has finished. */
    public StreamFile[] files() {
        stream.lock.lock();
        try {
            return stream.chain().files();
        } finally {
            stream.lock.unlock();
        }
    }

    long writtenBytes() {
        return writtenBytes;
    }

    /** Appends a topic's next frame, and returns the position after it in the topic's frames. */
    int append(SharedFrames frames, SharedRecord record, FrameBody body) {
        frames.makeRoom();
        lockForAppend();
        try {
            StreamFile file = stream.appendUnawaited(new FrameBody.Shared(record, body));
            int position = file.usedBytes() - SharedRecord.storedBytes(body.bytes());
            int end = frames.add(record.count(), body.bytes(), usageOf(file), position);
            wrote(file, record, position, body.bytes());
            return end;
        } finally {
            stream.lock.unlock();
        }
    }

    private void lockForAppend() {
        for (int n = 0; n < SPINS_MAX && stream.lock.isHeldByAnotherThread(); n++) {
            Thread.onSpinWait();
        }
        stream.lock.lock();
    }

    /** Runs an append only if it will merely copy into memory, and otherwise returns null. */
    <T> @Nullable T atOnce(FrameBody body, Supplier<T> append) {
        if (!stream.lock.tryLock()) {
            return null;
        }
        try {
            boolean fits =
                    current != null
                            && current.file() == stream.chain().last()
                            && !isIndexDue(1)
                            && stream.takesAtOnce(
                                    FrameFormat.HEADER_BYTES + SharedRecord.BYTES + body.bytes());
            return fits ? append.get() : null;
        } finally {
            stream.lock.unlock();
        }
    }

    /**
     * Appends a copy of a record and points its frame to it. This may use the reserve.
     *
     * @param stored the record, or null to record that it is lost
     */
    public void move(
            SharedFrames frames, SharedFrames.Slot slot, SharedFrames.@Nullable Stored stored) {
        SharedRecord record =
                (stored == null
                                ? new SharedRecord(
                                        SharedRecord.LOST,
                                        slot.count(),
                                        frames.streamId(),
                                        slot.firstOffset(),
                                        0)
                                : stored.record())
                        .moved();
        FrameBody body =
                new FrameBody.One()
                        .holding(stored == null ? ByteBuffer.allocate(0) : stored.body());
        borrowing(
                () -> {
                    StreamFile file = stream.appendUnawaited(new FrameBody.Shared(record, body));
                    int position = file.usedBytes() - SharedRecord.storedBytes(body.bytes());
                    frames.moved(slot, usageOf(file), position);
                    wrote(file, record, position, body.bytes());
                });
    }

    /** Begins a small file, so that the current one can be cleaned. This may use the reserve. */
    public void endFile(ReservedSpace reserve) {
        borrowing(() -> reserve.lend(this::beginSmallFile));
    }

    private boolean beginSmallFile() {
        try {
            stream.chain().startSmall();
            stream.extend(0, 0);
        } catch (IOException failed) {
            // The write buffer may not have reached its file.
            throw new UncheckedIOException(failed);
        }
        // The file is about to be deleted, so it needs no index.
        current = null;
        items.clear();
        indexedItems = 0;
        return true;
    }

    private void borrowing(Runnable work) {
        stream.lock.lock();
        try {
            stream.chain().borrow(true);
            work.run();
        } finally {
            stream.chain().borrow(false);
            stream.lock.unlock();
        }
    }

    private SharedFiles.Usage usageOf(StreamFile file) {
        return current != null && current.file() == file ? current : files.of(file);
    }

    private void wrote(StreamFile file, SharedRecord record, int position, int bodyBytes) {
        long before = writtenBytes;
        writtenBytes = before + SharedRecord.storedBytes(bodyBytes);
        List<ByteBuffer> due = turnTo(file);
        items.add(record, position, bodyBytes, stream.nextOffset() - 1);
        if (!due.isEmpty() || isIndexDue(0)) {
            ifPossible(
                    () -> {
                        due.forEach(this::write);
                        indexBehind();
                    });
        }
    }

    /** If a file is new, makes it the current one and returns the indexes of the one before. */
    private List<ByteBuffer> turnTo(StreamFile file) {
        SharedFiles.Usage full = current;
        if (full != null && full.file() == file) {
            return List.of();
        }
        List<ByteBuffer> indexes = new ArrayList<>();
        if (full != null) {
            long from = full.file().firstOffset();
            for (int at = 0; at < items.count(); at += ITEMS_PER_INDEX) {
                int end = Math.min(items.count(), at + ITEMS_PER_INDEX);
                long to = end < items.count() ? items.offsetOf(end) : file.firstOffset();
                indexes.add(items.index(full.file().seq(), from, to, at, end, 0));
                from = to;
            }
        }
        current = files.of(file);
        items.clear();
        indexedItems = 0;
        indexedTo = file.firstOffset();
        onNewFile.run();
        return Collections.unmodifiableList(indexes);
    }

    private boolean isIndexDue(int moreItems) {
        return items.count() + moreItems - indexedItems >= ITEMS_PER_INDEX + ITEMS_LAG;
    }

    private void indexBehind() {
        while (isIndexDue(0)) {
            int end = indexedItems + ITEMS_PER_INDEX;
            long to = items.offsetOf(end);
            if (write(indexOf(end, to, 0))) {
                indexedItems = end;
                indexedTo = to;
            }
        }
    }

    private ByteBuffer indexOf(int endItem, long to, int paddingBytes) {
        int seq = Objects.requireNonNull(current).file().seq();
        return items.index(seq, indexedTo, to, indexedItems, endItem, paddingBytes);
    }

    /** Returns false if the index began a new file. */
    private boolean write(ByteBuffer index) {
        SharedFiles.Usage before = current;
        StreamFile file = stream.appendUnawaited(new FrameBody.One().holding(index));
        turnTo(file).forEach(this::write);
        return before != null && before.file() == file;
    }

    /**
     * Indexes the last records twice, a block apart. Both copies vouch for each other's offset, so
     * that damage to one of them is not taken for a lost record.
     */
    public void indexLastRecords() {
        stream.locked(
                () ->
                        ifPossible(
                                () -> {
                                    indexBehind();
                                    if (indexedItems < items.count()) {
                                        long to = stream.nextOffset() + 2;
                                        // The first copy may begin a new file, which replaces the
                                        // items.
                                        ByteBuffer second = indexOf(items.count(), to, 0);
                                        write(indexOf(items.count(), to, Disk.BLOCK_BYTES));
                                        write(second);
                                    }
                                }));
    }

    private static void ifPossible(Runnable indexing) {
        try {
            indexing.run();
        } catch (WalException refused) {
            // Without an index, recovery reads the file. The append before it has succeeded.
            if (refused.mayHaveHappened()) {
                throw refused;
            }
        }
    }
}
