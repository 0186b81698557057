package io.walrus.wal.file;

import io.walrus.wal.EntryVisitor;
import io.walrus.wal.WalException;
import io.walrus.wal.format.FileHeader;
import io.walrus.wal.format.FrameFormat;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Finds frames in one file by offset. Starts at a position from the index or a {@link FrameSearch},
 * and goes from header to header; at a damaged header it searches for the next whole frame, so that
 * only damaged entries are lost. Not thread-safe; one for each read.
 */
public final class FrameReader {

    /**
     * Verifying a larger batch for each of its entries would be slow, so its checksum is trusted
     * briefly. It is never trusted for long: the bytes may be damaged later.
     */
    private static final int ALWAYS_VERIFIED_BYTES = 16 << 10;

    /**
     * The array for large entries that the thread's last read has left, until the next collection.
     */
    private static final ThreadLocal<WeakReference<byte[]>> SPARE = new ThreadLocal<>();

    /** Fewer frames are not worth a copy of their own in {@link JoinedFrames}. */
    private static final int JOINED_COUNT_MIN = 6;

    private final StreamFile file;
    private final FileView window;
    private final CRC32C crc = new CRC32C();
    private final int stream;
    private final int salt;

    /** Whether this reader uses and adds to what other readers have learned about the file. */
    private final boolean sharesFindings;

    /** The file's used bytes when this reader was created; they include every visible entry. */
    private final int end;

    private int position;
    private long firstOffset;
    private int count;
    private int frameBytes;
    private boolean isBatch;
    private long timestampMillis;

    /** The payload lengths of this batch, if it is not loaded as a whole; otherwise null. */
    private ByteBuffer lengths;

    /** The previous frame, whose length led here; -1 if there is none. */
    private int previousPosition = -1;

    private long previousOffset;

    /** What {@link #look} returns, and of which bytes. */
    private ByteBuffer looking;

    private ByteBuffer lookedAt;

    /** Holds an entry that is too large for the window. */
    private byte @Nullable [] large;

    /** Null until a visitor has taken a long row of small frames. */
    private @Nullable JoinedFrames joined;

    /** The mean size of the frames in such a row, or 0 if the reader is not in one. */
    private int meanFrameBytes;

    /** See {@link #deferAt}. */
    private long deferredOffset = -1;

    private boolean isDeferred;

    public FrameReader(StreamFile file) throws IOException {
        this(file, new ReloadingView(file), true);
    }

    /** Reads through the given view, verifies every frame, and leaves no index behind. */
    public FrameReader(StreamFile file, FileView window) {
        this(file, window, false);
    }

    private FrameReader(StreamFile file, FileView window, boolean sharesFindings) {
        this.sharesFindings = sharesFindings;
        this.file = file;
        this.window = window;
        if (file.header() == null) {
            throw damaged(0, "the file header is damaged");
        }
        this.stream = (int) file.header().streamId();
        this.salt = file.header().salt();
        this.end = file.usedBytes();
    }

    /**
     * Goes to the frame that holds an offset and matches its checksum; the offset must be of this
     * file and below the published end.
     *
     * @throws WalException DAMAGED if that frame, and with it the offset, is lost
     */
    public void seek(long offset) throws IOException {
        seek(offset, 0);
    }

    /** Like {@link #seek(long)}, but needs fewer probes, given where the file's entries end. */
    public void seek(long offset, long fileEndOffset) throws IOException {
        SharedFrames shared = file.shared();
        if (shared != null) {
            SharedFrames.Slot slot = shared.slotOf(offset);
            seekFrom(slot.position(), slot.firstOffset(), offset);
        } else if (!seekByGuess(offset, fileEndOffset)) {
            seekByIndex(offset);
        }
    }

    private boolean seekByGuess(long offset, long fileEndOffset) throws IOException {
        StreamFile.FrameStart near = file.lastRead();
        if (near == null || offset < near.offset() || near.endOffset() < offset) {
            near =
                    file.index() == null
                            ? new FrameSearch(window, file.header(), end, fileEndOffset)
                                    .floor(
                                            offset,
                                            sharesFindings
                                                    ? file.probes()
                                                    : new FrameSearch.Probes())
                            : null;
        }
        if (near == null) {
            return false;
        }
        try {
            seekFrom(near.position(), near.offset(), offset);
            return true;
        } catch (WalException damagedOrMisled) {
            return false;
        }
    }

    private void seekByIndex(long offset) throws IOException {
        SparseIndex index = file.index();
        if (index == null && sharesFindings) {
            index = IndexBuilder.build(file, window);
            file.index(index);
        }
        int slot = index == null ? -1 : index.floor(offset);
        if (slot < 0) {
            seekFrom(FileHeader.BYTES, file.header().firstOffset(), offset);
        } else {
            seekFrom(index.position(slot), index.offset(slot), offset);
        }
    }

    private void seekFrom(int framePosition, long frameOffset, long offset) throws IOException {
        position = framePosition;
        firstOffset = frameOffset;
        previousPosition = -1;
        hopTo(offset);
    }

    /** Lets the next read of the file start at this frame, which it verifies itself. */
    public void remember() {
        file.lastRead(new StreamFile.FrameStart(firstOffset, endOffset(), position));
        if (large != null) {
            SPARE.set(new WeakReference<>(large));
            large = null;
        }
    }

    /**
     * Shows some of the frames after this one to a visitor, as long as they are whole and have one
     * entry each, and moves to the last one shown. It does what a loop over {@link #next} does, but
     * leaves any damage for that method to report.
     *
     * @return false if the visitor wants no more
     */
    public boolean visitFollowing(long endOffset, EntryVisitor visitor) {
        boolean isWanted = visitLoaded(endOffset, visitor);
        while (isWanted && meanFrameBytes > 0 && endOffset - endOffset() >= JOINED_COUNT_MIN) {
            isWanted = visitJoined(endOffset, visitor);
        }
        if (!isWanted) {
            meanFrameBytes = 0;
        }
        return isWanted;
    }

    /** Verifies and shows the frames that the window holds, one by one. */
    private boolean visitLoaded(long endOffset, EntryVisitor visitor) {
        if (!window.isLoaded(position, frameBytes)) {
            return true;
        }
        ByteBuffer bytes = window.bytes;
        ByteBuffer view = window.view;
        ByteBuffer payload = readOnlyWindow();
        int limit = Math.min(end, window.end()) - window.base;
        int at = position - window.base;
        int length = frameBytes;
        long offset = endOffset();
        boolean isWanted = true;
        while (isWanted && offset < endOffset) {
            int next = at + FrameFormat.padded(length);
            int nextLength = FrameFormat.singleEntryBytes(bytes, next, limit - next, offset, salt);
            if (nextLength < 0) {
                break;
            }
            // FrameFormat.crc, which is too large for the JVM to inline.
            var sum = new CRC32C();
            sum.update(view.limit(next + FrameFormat.CRC_AT).position(next));
            sum.update(view.limit(next + nextLength).position(next + FrameFormat.HEADER_BYTES));
            if ((int) sum.getValue() != FrameFormat.crcOf(bytes, next)) {
                break;
            }
            at = next;
            length = nextLength;
            payload.limit(at + length).position(at + FrameFormat.HEADER_BYTES);
            isWanted = visitor.visit(offset++, FrameFormat.timestampMillis(bytes, at), payload);
        }
        int passedBytes = window.base + at - position;
        if (passedBytes >= JoinedFrames.BYTES_MAX) {
            passed(passedBytes, offset - endOffset());
        }
        position = window.base + at;
        readHeader();
        return isWanted;
    }

    /** Records a row of frames. If they were small, the following ones probably are too. */
    private void passed(int bytes, long frames) {
        int mean = (int) (bytes / frames);
        boolean isWorthJoining =
                frames >= JOINED_COUNT_MIN && mean <= JoinedFrames.BYTES_MAX / JOINED_COUNT_MIN;
        meanFrameBytes = isWorthJoining ? mean : 0;
    }

    /** Copies the next frames without loading them, verifies them together, and shows them. */
    private boolean visitJoined(long endOffset, EntryVisitor visitor) {
        if (joined == null) {
            joined = new JoinedFrames();
        }
        JoinedFrames frames = joined;
        long offset = endOffset();
        int from = position + FrameFormat.padded(frameBytes);
        long expectedBytes = (endOffset - offset + 1) * meanFrameBytes;
        int length = (int) Math.min(Math.min(JoinedFrames.BYTES_MAX, end - from), expectedBytes);
        meanFrameBytes = 0;
        if (!isCopied(frames, from, length) || !frames.verify(offset, endOffset, salt)) {
            return true;
        }
        boolean isWanted = frames.visit(visitor);
        position = from + frames.visitedAt();
        firstOffset = frames.visitedOffset();
        frameBytes = frames.visitedFrameBytes();
        timestampMillis = frames.visitedTimestampMillis();
        passed(frames.visitedAt() + frameBytes, endOffset() - offset);
        return isWanted;
    }

    private boolean isCopied(JoinedFrames frames, int from, int length) {
        try {
            return length > 0 && window.fillDirectly(frames.toFill(length), from);
        } catch (IOException unreadable) {
            // The window reports this, but only once the reader needs these bytes.
            return false;
        }
    }

    private void hopTo(long offset) throws IOException {
        if (offset < firstOffset) {
            throw damaged(
                    position,
                    "expected entry %d, found entry %d: the previous file is missing"
                            .formatted(offset, firstOffset));
        }
        while (true) {
            if (!here(firstOffset)) {
                resync(offset);
            } else if (offset >= firstOffset + count) {
                hop();
            } else if (isVerified()) {
                return;
            } else {
                // Its count may be what is damaged: the offset may be another frame's.
                searchFrom(position, firstOffset, offset);
            }
        }
    }

    /** Moves to the next frame; false at the end of the file. */
    public boolean next(long endOffset) throws IOException {
        if (firstOffset + count >= endOffset || position + FrameFormat.padded(frameBytes) >= end) {
            return false;
        }
        hop();
        if (!here(firstOffset) || !isVerified()) {
            // This reports the damage, unless a guess has led this reader into a payload.
            seek(firstOffset);
        }
        return true;
    }

    /** Moves to the first whole frame. */
    public void seekFirst() throws IOException {
        position = FileHeader.BYTES;
        firstOffset = file.header().firstOffset();
        previousPosition = -1;
        if (!here(firstOffset)) {
            resync(Long.MAX_VALUE);
        }
    }

    /** Moves to the next whole frame, skipping damage; false at the end of the file. */
    public boolean nextWhole() throws IOException {
        if (position + FrameFormat.padded(frameBytes) >= end) {
            return false;
        }
        hop();
        if (!here(firstOffset)) {
            resync(Long.MAX_VALUE);
        }
        return true;
    }

    private void hop() {
        previousPosition = position;
        previousOffset = firstOffset;
        position += FrameFormat.padded(frameBytes);
        firstOffset += count;
    }

    /** Whether a frame with that first offset starts at the position. */
    private boolean here(long expected) throws IOException {
        if (!looksLikeFrame(position)
                || FrameFormat.firstOffset(window.bytes, position - window.base) != expected) {
            return false;
        }
        readHeader();
        return true;
    }

    private void readHeader() {
        int at = position - window.base;
        firstOffset = FrameFormat.firstOffset(window.bytes, at);
        count = FrameFormat.count(window.bytes, at);
        frameBytes = FrameFormat.frameBytes(window.bytes, at);
        isBatch = FrameFormat.isBatch(window.bytes, at);
        timestampMillis = FrameFormat.timestampMillis(window.bytes, at);
        lengths = null;
        isDeferred = false;
    }

    private boolean looksLikeFrame(int at) throws IOException {
        return 0 <= at
                && at <= end - FrameFormat.HEADER_BYTES
                && window.load(at, FrameFormat.HEADER_BYTES)
                && FrameFormat.looksLikeFrame(
                        window.bytes, at - window.base, end - at, stream, salt);
    }

    private boolean isWholeFrame(int at) throws IOException {
        if (!looksLikeFrame(at)) {
            return false;
        }
        int length = FrameFormat.frameBytes(window.bytes, at - window.base);
        return window.isWholeFrame(at, length, crc);
    }

    /** The header here is invalid, or a damaged header led here. */
    private void resync(long offset) throws IOException {
        if (previousPosition >= 0 && !isWholeFrame(previousPosition)) {
            searchFrom(previousPosition, previousOffset, offset);
        } else {
            searchFrom(position, firstOffset, offset);
        }
    }

    /**
     * Goes to the next whole frame behind a damaged one, if that is not already beyond the offset.
     *
     * @throws WalException DAMAGED if it is, or there is none
     */
    private void searchFrom(int lostFrom, long lostOffset, long offset) throws IOException {
        for (int at = lostFrom + FrameFormat.ALIGNMENT;
                at <= end - FrameFormat.HEADER_BYTES;
                at += FrameFormat.ALIGNMENT) {
            if (isWholeFrame(at)
                    && FrameFormat.firstOffset(window.bytes, at - window.base) > lostOffset) {
                position = at;
                readHeader();
                if (offset < firstOffset) {
                    throw damaged(
                            lostFrom,
                            "entry %d is damaged; the next intact entry is %d"
                                    .formatted(offset, firstOffset));
                }
                previousPosition = -1;
                return;
            }
        }
        throw damaged(lostFrom, "entry %d is damaged".formatted(offset));
    }

    /** Verifies the checksum of this frame. */
    private boolean isVerified() throws IOException {
        boolean isLargeBatch = sharesFindings && count > 1 && frameBytes > ALWAYS_VERIFIED_BYTES;
        isDeferred = isLargeBatch && firstOffset == deferredOffset;
        if (isDeferred || (isLargeBatch && file.wasJustVerified(position))) {
            return true;
        }
        boolean whole = window.isWholeFrame(position, frameBytes, crc);
        if (whole && isLargeBatch) {
            file.verified(position);
        }
        return whole;
    }

    /** Lets the next move end at a large batch that starts at this offset, without verifying it. */
    public void deferAt(long offset) {
        deferredOffset = offset;
    }

    /** Whether this frame needs {@link #verifyDeferred} before any of its entries is shown. */
    public boolean isDeferred() {
        return isDeferred;
    }

    /** Throws as {@link #seek} does. */
    public void verifyDeferred() throws IOException {
        deferredOffset = -1;
        if (!isVerified()) {
            seek(firstOffset);
        }
    }

    /**
     * Returns the last entry of this deferred frame if all others are placeholders, or else null.
     */
    public @Nullable PaddedEntry paddedEntry(byte placeholder) throws IOException {
        int payloadsAt = FrameFormat.HEADER_BYTES + count * FrameFormat.LENGTH_BYTES;
        int entryAt = payloadsAt + count - 1;
        int headEnd = entryAt + PaddedEntry.HEAD_BYTES;
        boolean isPadded =
                isBatch
                        && headEnd <= Math.min(frameBytes, FileView.LOADED_BYTES_MAX)
                        && window.load(
                                position, FrameFormat.HEADER_BYTES + FrameFormat.LENGTH_BYTES)
                        && FrameFormat.lengthOf(window.bytes, position - window.base, 0) == 1
                        && window.load(position, headEnd)
                        && placeholdersFrom(0, payloadsAt, placeholder) == count - 1;
        return isPadded
                ? new PaddedEntry(file, window, position, entryAt, frameBytes - entryAt)
                : null;
    }

    /** Counts the consecutive placeholders from the n-th payload of a batch, which has one byte. */
    public int placeholdersFrom(int n, int payloadAt, byte placeholder) throws IOException {
        if (look(payloadAt, 1).get() != placeholder) {
            return 0;
        }
        int width = FrameFormat.LENGTH_BYTES;
        ByteBuffer following =
                lengths == null
                        ? look(FrameFormat.HEADER_BYTES + n * width, (count - n) * width)
                        : lengths.slice(n * width, (count - n) * width);
        return repeats(look(payloadAt, repeats(following, width)), 1);
    }

    /** Counts how often the first value of this width occurs in a row. */
    private static int repeats(ByteBuffer values, int width) {
        int compared = values.remaining() - width;
        int differsAt =
                values.slice(values.position(), compared)
                        .mismatch(values.slice(values.position() + width, compared));
        return 1 + (differsAt < 0 ? compared : differsAt) / width;
    }

    private WalException damaged(int at, String what) {
        return new WalException(WalException.Kind.DAMAGED, what, file.path(), at, null);
    }

    int position() {
        return position;
    }

    public long firstOffset() {
        return firstOffset;
    }

    public long endOffset() {
        return firstOffset + count;
    }

    public int frameBytes() {
        return frameBytes;
    }

    public int count() {
        return count;
    }

    public boolean isBatch() {
        return isBatch;
    }

    public long timestampMillis() {
        return timestampMillis;
    }

    /** Length of the n-th payload of a batch that was verified. */
    public int lengthOf(int n) throws IOException {
        if (window.isLoaded(position, frameBytes)) {
            return FrameFormat.lengthOf(window.bytes, position - window.base, n);
        }
        if (lengths == null) {
            lengths =
                    keep(FrameFormat.HEADER_BYTES, count * FrameFormat.LENGTH_BYTES)
                            .order(ByteOrder.LITTLE_ENDIAN);
        }
        return lengths.getInt(n * FrameFormat.LENGTH_BYTES);
    }

    /** Bytes of the frame from an index on, read-only, in a buffer that the next call reuses. */
    public ByteBuffer look(int fromFrameStart, int length) throws IOException {
        if (length > FileView.LOADED_BYTES_MAX) {
            return window.copyTo(largeFor(length), position + fromFrameStart, length);
        }
        if (length == 0) {
            return readOnlyWindow().limit(0);
        }
        window.require(position + fromFrameStart, length);
        int from = position - window.base + fromFrameStart;
        return readOnlyWindow().limit(from + length).position(from);
    }

    /** Takes the spare array away, since a visitor may start another read on this thread. */
    private byte[] largeFor(int length) {
        WeakReference<byte[]> spare = SPARE.get();
        if (large == null && spare != null) {
            large = spare.get();
            spare.clear();
        }
        if (large == null || large.length < length) {
            large = new byte[length];
        }
        return large;
    }

    private ByteBuffer readOnlyWindow() {
        if (lookedAt != window.bytes) {
            lookedAt = window.bytes;
            looking = window.bytes.asReadOnlyBuffer();
        }
        return looking;
    }

    /** Returns a read-only copy of bytes of the frame from an index on. */
    public ByteBuffer keep(int fromFrameStart, int length) throws IOException {
        return window.keep(position + fromFrameStart, length);
    }
}
