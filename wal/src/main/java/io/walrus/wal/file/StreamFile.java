package io.walrus.wal.file;

import io.walrus.wal.format.FileHeader;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Clock;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import org.jspecify.annotations.Nullable;

/**
 * One file of a stream and its state. Changed by the stream's writer under the stream's lock;
 * readers use the volatile fields.
 */
public final class StreamFile implements Closeable {

    /**
     * What a file system keeps as one piece of its cache came with one write: the bigger, the
     * cheaper is each later write into it. Small enough that no append waits for it.
     */
    private static final int LARGE_FILL_BYTES = 256 << 10;

    /** A sync writes such a piece whole, however little of it has changed. */
    static final int SMALL_FILL_BYTES = 16 << 10;

    /** Beside this many bytes, it hardly matters if a sync writes one large piece whole. */
    private static final int RARELY_SYNCED_BYTES = 4 * LARGE_FILL_BYTES;

    /** In a file that commits sync, a fill is at most this fraction of a commit. */
    private static final int STEPS_PER_COMMIT = 8;

    private static final int STEP_BYTES_MIN = 8 << 10;

    /** A stream is slow if its last fill has lasted so long. */
    private static final long SLOW_MILLIS = 4;

    /** A producer takes turns between many partitions, so each of them is written less often. */
    private static final long SLOW_BULK_MILLIS = 200;

    /** The minimum that a file with a large write buffer is filled ahead of its frames. */
    private static final int AHEAD_BYTES = 256 << 10;

    /** Publishes a frame without a fence, which would wait for its bytes to reach the cache. */
    private static final AtomicIntegerFieldUpdater<StreamFile> USED_BYTES =
            AtomicIntegerFieldUpdater.newUpdater(StreamFile.class, "usedBytes");

    /** Null once it can be derived from {@link #sealedIn} and the header. */
    private volatile @Nullable Path path;

    private volatile @Nullable SealedFiles sealedIn;
    private boolean isClosed;
    private final int seq;
    private final int sizeBytes;

    /** Replaced only in a sealed file, under the monitor. */
    private volatile FileIo bytes;

    private volatile @Nullable SparseIndex index;
    private volatile FileHeader header;
    private volatile int usedBytes;
    private volatile int syncedBytes;
    private volatile int durableBytes;
    private volatile boolean dirty;

    private volatile @Nullable Verified lastVerified;

    /** Shared by readers without a lock: any frame that one of them has put here is valid. */
    private FrameStart lastRead;

    /** Likewise; null until the file is searched. */
    private volatile FrameSearch.@Nullable Probes probes;

    private int markedBytes;

    /** Held while zeros are written. They go above {@link #filledBytes}, and frames go below. */
    private final Object filling = new Object();

    /** The disk has allocated every byte below. */
    private volatile int filledBytes;

    /** Frames below this position need no fill while the write buffer holds space for them. */
    private int heldBytes;

    /** How far {@link #fillAhead} may go. */
    private volatile int aheadBytes;

    private volatile int aheadStepBytes = SMALL_FILL_BYTES;

    /** Limits every fill, so that the syncs of commits write few zeros. */
    private volatile int stepBytesMax = LARGE_FILL_BYTES;

    /** Whether the writer's last two fills were close together. */
    private boolean isBusy;

    private long filledAtMillis;

    private long endOffset;
    private long firstOffsetGuessed;

    /** Its directory entry is not synced. */
    private volatile boolean nameDirty;

    /** The position of the frame with the entries {@code [offset, endOffset)}. */
    record FrameStart(long offset, long endOffset, int position) {}

    /** The number of used bytes; they never change. */
    interface Used {
        public int bytes();
    }

    public StreamFile(Path path, int seq, int sizeBytes, int filledBytes, FileIo bytes) {
        this.path = path;
        this.seq = seq;
        this.sizeBytes = sizeBytes;
        this.filledBytes = filledBytes;
        this.bytes = bytes;
    }

    static StreamFile shared(Path dir, FileHeader header, SharedFrames frames) {
        var file = new StreamFile(dir, 0, 0, 0, frames);
        file.header = header;
        file.sharedUpTo(header.firstOffset(), FileHeader.BYTES);
        return file;
    }

    /** Returns null unless this file exists only as records of a shared log. */
    public @Nullable SharedFrames shared() {
        return bytes instanceof SharedFrames frames ? frames : null;
    }

    public boolean isShared() {
        return bytes instanceof SharedFrames;
    }

    /** Publishes the frames that were added to {@link #shared()}. */
    public void sharedUpTo(long offset, int position) {
        endOffset = offset;
        USED_BYTES.lazySet(this, position);
    }

    /** Writes the header of a preallocated file: from now on it holds frames. */
    public void begin(FileHeader begun, FileHeader.Mark mark) throws IOException {
        ByteBuffer to = bytes.reserve(0, FileHeader.BYTES);
        begun.write(to, bytes.index(0));
        mark.write(to, bytes.index(0) + FileHeader.MARK_AT);
        bytes.commit(0, FileHeader.BYTES);
        header = begun;
        usedBytes = FileHeader.BYTES;
        durableBytes = FileHeader.BYTES;
        endOffset = begun.firstOffset();
        index = new SparseIndex();
        nameDirty = true;
    }

    /**
     * Reserves space for a frame. The range behind the end may have holes: a large file is filled
     * in steps, and a power cut may drop zeros that were not synced. Holes are filled first, so
     * that a full disk refuses the append before anything is written.
     */
    public ByteBuffer reserve(int position, int length, Clock clock) throws IOException {
        if (!isFilledTo(position + length)) {
            fill(position + length, length, clock.millis());
        }
        return bytes.reserve(position, length);
    }

    /** Writes the next frame; see {@link FileIo#writeThrough}. */
    public void writeThrough(ByteBuffer frame) throws IOException {
        synchronized (filling) {
            bytes.writeThrough(usedBytes, frame);
            filledBytes = Math.max(filledBytes, usedBytes + frame.limit());
        }
    }

    private void fill(int neededBytes, int frameBytes, long nowMillis) throws IOException {
        synchronized (filling) {
            if (bytes.holdsSpace()) {
                // An empty fill maps the file, which must precede a write; see FileHandle.mapped.
                bytes.fill(usedBytes, usedBytes);
                heldBytes = bytes.bufferEnd();
            } else if (!isFilledTo(neededBytes)) {
                filledBytes = Math.max(filledBytes, usedBytes);
                fillTo(Math.max(neededBytes, fillGoal(frameBytes, nowMillis)));
                filledAtMillis = nowMillis;
            }
        }
    }

    private void fillTo(long wantedBytes) throws IOException {
        int to = (int) Math.min(sizeBytes, wantedBytes);
        bytes.fill(filledBytes, to);
        filledBytes = to;
    }

    /** Returns true if the writer must have another thread call {@link #fillAhead}. */
    public boolean startsFillingAhead(int frameBytes) {
        boolean isBulk = frameBytes >= BufferSource.BULK_FRAME_BYTES_MIN;
        boolean starts =
                (!isBulk || isBusy)
                        && aheadBytes - usedBytes < AHEAD_BYTES
                        && aheadBytes < sizeBytes
                        && hasLargeBuffer()
                        && !bytes.holdsSpace();
        if (starts) {
            boolean isRarelySynced = unsyncedBytes() >= RARELY_SYNCED_BYTES;
            aheadStepBytes = isBulk || isRarelySynced ? LARGE_FILL_BYTES : SMALL_FILL_BYTES;
            aheadBytes = (int) Math.min(sizeBytes, usedBytes + 2L * AHEAD_BYTES);
        }
        return starts;
    }

    private boolean hasLargeBuffer() {
        return bytes.bufferEnd() - usedBytes > BufferSource.CACHED_BYTES;
    }

    /**
     * Fills one step, so that no append has to. The first write to a page can take longer than a
     * whole append.
     *
     * @return false if there is nothing left to fill
     */
    public boolean fillAhead() throws IOException {
        synchronized (filling) {
            boolean isDue = filledBytes < aheadBytes;
            if (isDue) {
                fillTo(nextMultipleOf(aheadStepBytes));
            }
            return isDue;
        }
    }

    /** Waits for a running step of {@link #fillAhead}, and cancels the rest. */
    public void stopFillingAhead() {
        synchronized (filling) {
            aheadBytes = 0;
        }
    }

    /**
     * A slow stream fills only what a small write buffer covers, so that its appends wait once, and
     * briefly.
     */
    private long fillGoal(int frameBytes, long nowMillis) {
        long slowMillis =
                frameBytes < BufferSource.BULK_FRAME_BYTES_MIN ? SLOW_MILLIS : SLOW_BULK_MILLIS;
        isBusy = nowMillis - filledAtMillis < slowMillis;
        if (isBusy) {
            return nextMultipleOf(LARGE_FILL_BYTES);
        }
        return bytes.hasBuffer() && !hasLargeBuffer()
                ? bytes.bufferEnd()
                : nextMultipleOf(SMALL_FILL_BYTES);
    }

    /**
     * Reports that a commit has synced about this many bytes in this file, and not in the journal.
     */
    public void committedInPlace(long groupBytes) {
        long step = Long.highestOneBit(groupBytes / STEPS_PER_COMMIT);
        stepBytesMax = (int) Math.max(STEP_BYTES_MIN, Math.min(LARGE_FILL_BYTES, step));
    }

    private long nextMultipleOf(int wantedStep) {
        long step = Math.min(wantedStep, stepBytesMax);
        return (filledBytes / step + 1) * step;
    }

    /** Whether the disk has space for every byte below a position. Call it as the writer. */
    public boolean isFilledTo(int position) {
        return position <= filledBytes || (position <= heldBytes && bytes.holdsSpace());
    }

    /**
     * A file found at opening, whose frames are read on demand.
     *
     * @param mark how much of it is durable for sure: what a process left that was killed may be in
     *     memory only
     */
    public void found(FileHeader read, int usedUpTo, int mark) {
        bytes.clearReadAhead();
        header = read;
        usedBytes = usedUpTo;
        filledBytes = usedUpTo;
        markedBytes = mark;
        durableBytes = Math.min(mark, usedUpTo);
        // A file without frames is marked as durable although it may never have been synced.
        nameDirty = durableBytes < usedUpTo || mark <= FileHeader.BYTES;
    }

    /** A file found at opening, all frames of which were read. */
    public void foundIndexed(FileHeader read, int usedUpTo, int mark, long nextOffset) {
        found(read, usedUpTo, mark);
        endOffset = nextOffset;
    }

    /** Whether deleting this file frees more space than a new first file would take. */
    public boolean isWorthReplacing() {
        return usedBytes > FileFactory.SMALLEST_BYTES;
    }

    /** Some of its bytes are not known to be durable. */
    public boolean isBehind() {
        return header != null && durableBytes < usedBytes && !isShared();
    }

    /** Bytes that this file's last sync did not cover; the journal may have them. */
    public int unsyncedBytes() {
        return usedBytes - syncedBytes;
    }

    public void syncedUpTo(int bytes) {
        syncedBytes = bytes;
    }

    /** A frame was written. */
    public void appended(long firstOffset, int count, int end) {
        SparseIndex known = index;
        if (known != null) {
            known.offer(firstOffset, usedBytes);
        }
        endOffset = firstOffset + count;
        USED_BYTES.lazySet(this, end);
    }

    /**
     * Says on the disk how much of the file is durable, if that changed; itself durable some time
     * later.
     *
     * @return whether it did, and so needs another sync
     */
    public boolean mark() throws IOException {
        boolean marks =
                header != null
                        && durableBytes == usedBytes
                        && markedBytes != usedBytes
                        && !isSealed()
                        && !isShared();
        if (marks) {
            int entries = (int) (endOffset - header.firstOffset());
            ByteBuffer to = bytes.reserve(FileHeader.MARK_AT, FileHeader.MARK_BYTES);
            markedBytes = usedBytes;
            new FileHeader.Mark(durableBytes, entries).write(to, bytes.index(FileHeader.MARK_AT));
            bytes.commit(FileHeader.MARK_AT, FileHeader.MARK_BYTES);
        }
        return marks;
    }

    /**
     * See {@link FileIo#release}. The next append begins with a fill, which maps the file before
     * anything is written.
     */
    public void release() throws IOException {
        stopFillingAhead();
        bytes.release();
        filledBytes = usedBytes;
        heldBytes = 0;
    }

    /** Makes the file read-only. Its frames must be durable in it, and no sync may run. */
    public void seal(SealedFiles files) {
        if (bytes instanceof SharedFrames frames) {
            frames.trim(usedBytes);
        } else if (header != null) {
            sealedIn = files;
            path = null;
            dirty = false;
        }
    }

    /** Whether the file will never be written or synced again. */
    public boolean isSealed() {
        return sealedIn != null;
    }

    /** Like {@link #bytes}, for a reader. */
    FileIo load() {
        SealedFiles files = sealedIn;
        if (files == null) {
            FileIo current = bytes;
            return isSealed() ? load() : current;
        }
        FileIo loaded;
        synchronized (this) {
            if (bytes == files.unloaded && !isClosed) {
                bytes = files.open(path());
            }
            loaded = bytes;
        }
        files.used(this);
        return loaded;
    }

    synchronized void unload(FileIo placeholder) throws IOException {
        if (isSealed()) {
            FileIo loaded = bytes;
            bytes = placeholder;
            index = null;
            lastRead = null;
            probes = null;
            lastVerified = null;
            loaded.close();
        }
    }

    @Override
    public synchronized void close() throws IOException {
        isClosed = true;
        bytes.close();
    }

    public Path path() {
        Path known = path;
        return known != null ? known : sealedIn.pathOf(header);
    }

    public int seq() {
        return seq;
    }

    public int sizeBytes() {
        return sizeBytes;
    }

    public FileIo bytes() {
        return bytes;
    }

    /** Only the newest files of an unsealed stream, and damaged files, have an index in memory. */
    @Nullable SparseIndex index() {
        return index;
    }

    public void index(@Nullable SparseIndex value) {
        index = value;
    }

    /** Offset of its first entry; if its header is damaged, an estimate from the file before it. */
    public long firstOffset() {
        FileHeader known = header;
        return known == null ? firstOffsetGuessed : known.firstOffset();
    }

    /** Its header is damaged; the file before it ends at this offset. */
    public void foundDamaged(long startsAt) {
        firstOffsetGuessed = startsAt;
    }

    private record Verified(int position, long nanos) {}

    /** Whether the batch at that position was the last one verified, less than a second ago. */
    boolean wasJustVerified(int position) {
        Verified last = lastVerified;
        return last != null
                && last.position() == position
                && System.nanoTime() - last.nanos() < 1_000_000_000L;
    }

    void verified(int position) {
        lastVerified = new Verified(position, System.nanoTime());
    }

    void forgetVerified() {
        lastVerified = null;
    }

    FrameSearch.Probes probes() {
        FrameSearch.Probes known = probes;
        if (known == null) {
            known = new FrameSearch.Probes();
            probes = known;
        }
        return known;
    }

    /** The frame at which a read ended last, or null. Most reads go on there. */
    FrameStart lastRead() {
        return lastRead;
    }

    void lastRead(FrameStart frame) {
        lastRead = frame;
    }

    /** Its header; null if that is damaged. */
    public FileHeader header() {
        return header;
    }

    /** Offset after its last entry that was written or read. */
    public long endOffset() {
        return endOffset;
    }

    /** Position of the next frame. */
    public int usedBytes() {
        return usedBytes;
    }

    /** Frames from this position on may be only in a write buffer. */
    int unwrittenFrom() {
        return bytes.unwrittenFrom();
    }

    public int durableBytes() {
        return durableBytes;
    }

    /**
     * Raises the durable position. Frames record it, so that recovery knows what must be present.
     */
    public synchronized void durableUpTo(int position) {
        durableBytes = Math.max(durableBytes, position);
    }

    public boolean isDirty() {
        return dirty;
    }

    public void dirty(boolean value) {
        dirty = value;
    }

    public boolean isNameDirty() {
        return nameDirty;
    }

    public void nameSynced() {
        nameDirty = false;
    }
}
