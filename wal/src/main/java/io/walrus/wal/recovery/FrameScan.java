package io.walrus.wal.recovery;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.file.FileView;
import io.walrus.wal.file.SparseIndex;
import io.walrus.wal.format.FileHeader;
import io.walrus.wal.format.FrameFormat;
import io.walrus.wal.format.Zeros;
import io.walrus.wal.health.Finding;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads every frame of a file that was being written when the log stopped, and decides how much of
 * it is kept. It only reads; the result is in its fields.
 *
 * <p>A range without a whole frame that is followed by whole frames is damaged if a later frame or
 * the file's mark says that it was durable, or if its bytes do not look like a write that never
 * reached the disk. Everything after damage is kept. Otherwise a power cut dropped this write and
 * kept later ones; nothing from there on was promised, and the file is cut at that position.
 */
public final class FrameScan {

    private static final int SECTOR_BYTES = Disk.SECTOR_BYTES;

    private final FileView window;
    private final FileHeader header;
    private final int fileBytes;
    private final FileHeader.Mark mark;
    private final SparseIndex index;
    private final DamageCheck check;
    private final CRC32C crc = new CRC32C();
    private final List<Hole> holes = new ArrayList<>();

    private int position = FileHeader.BYTES;
    private long nextOffset;
    private int durableSeen;
    private int lastPosition;
    private int garbageBytes;
    private boolean tailLooksLost;
    private Finding tail = Finding.TORN_WRITE;
    private boolean cut;
    private long timestampMillis;

    /**
     * A place where a frame was expected and none was found.
     *
     * @param position where it starts
     * @param offset first entry that is lost
     * @param endOffset behind the last entry that is lost
     * @param end where the next whole frame starts; the end of the file if there is none
     * @param looksLost nothing seems to have been written there
     * @param precedingMillis the timestamp of the last whole frame before it
     */
    public record Hole(
            int position,
            long offset,
            long endOffset,
            int end,
            boolean looksLost,
            long precedingMillis) {}

    /** Sees each whole frame, in order. */
    public interface FrameVisitor {

        /**
         * @param bytes the loaded part of the file; overwritten after the call
         * @param at where the frame starts in it
         */
        void frame(ByteBuffer bytes, int at) throws IOException;
    }

    /** The file's index learns where frames are. */
    public FrameScan(FileView window, RecoveredFile found) {
        this.window = window;
        this.header = found.header();
        this.fileBytes = found.bytes();
        this.mark = found.mark();
        this.check =
                new DamageCheck(
                        window, fileBytes, header.fileBytes(), DamageCheck.Background.ZEROS);
        this.index = new SparseIndex();
        found.file().index(index);
        this.nextOffset = header.firstOffset();
        this.timestampMillis = header.createdMillis();
    }

    void run() throws IOException {
        scan(null);
    }

    /** Looks; {@link #decide} says what it means. */
    public void run(FrameVisitor visitor) throws IOException {
        scan(visitor);
    }

    private void scan(@Nullable FrameVisitor visitor) throws IOException {
        while (true) {
            if (isNext(position, nextOffset)) {
                take(visitor);
                continue;
            }
            int next = nextWholeFrame(position + FrameFormat.ALIGNMENT);
            if (next < 0) {
                break;
            }
            window.forget();
            if (isNext(position, nextOffset)) {
                // Another process is writing the file: it finished this frame, and then that one.
                continue;
            }
            boolean looksLost = looksLost(position, next) && !isDamaged();
            window.load(next, FrameFormat.HEADER_BYTES);
            long found = FrameFormat.firstOffset(window.bytes, next - window.base);
            holes.add(new Hole(position, nextOffset, found, next, looksLost, timestampMillis));
            position = next;
            nextOffset = found;
        }
        lastPosition = position;
        garbageBytes = garbageFrom(position);
        if (garbageBytes > 0 && isDamaged()) {
            tail = Finding.DAMAGE;
        } else if (garbageBytes > 0 && isCutShort()) {
            tail = Finding.SHORTENED_FILE;
        }
        tailLooksLost = tail != Finding.DAMAGE && tailLooksLost();
    }

    private boolean isDamaged() throws IOException {
        return check.isDamaged(position, FrameFormat.expected(header, nextOffset));
    }

    /** What should follow was never written, as far as one can see; else it is damaged. */
    private boolean tailLooksLost() throws IOException {
        int end = position + Math.max(garbageBytes, FrameFormat.HEADER_BYTES);
        if (looksLikeFrame(position)) {
            end =
                    Math.max(
                            end,
                            position
                                    + FrameFormat.frameBytes(window.bytes, position - window.base));
        }
        return garbageBytes == 0 || isCutShort() || looksLost(position, end);
    }

    /**
     * The file ends in the middle of a frame: a power cut took the rest of both. One that was
     * trimmed ends behind a frame.
     */
    private boolean isCutShort() throws IOException {
        int room = fileBytes - position;
        if (header.fileBytes() <= fileBytes || room < FrameFormat.HEADER_BYTES) {
            return header.fileBytes() > fileBytes;
        }
        return looksLikeFrame(position, header.fileBytes())
                && room < FrameFormat.frameBytes(window.bytes, position - window.base);
    }

    /**
     * @param durableBehind something in a later file was durable, so all of this one was
     */
    public void decide(boolean durableBehind) {
        if (!durableBehind) {
            cutWhatNeverWas();
        }
        keepDamagedLast();
    }

    private void take(@Nullable FrameVisitor visitor) throws IOException {
        if (visitor != null) {
            window.require(position, FrameFormat.frameBytes(window.bytes, position - window.base));
            visitor.frame(window.bytes, position - window.base);
        }
        int at = position - window.base;
        index.offer(nextOffset, position);
        durableSeen = Math.max(durableSeen, FrameFormat.durable(window.bytes, at));
        timestampMillis = FrameFormat.timestampMillis(window.bytes, at);
        nextOffset += FrameFormat.count(window.bytes, at);
        position += FrameFormat.padded(FrameFormat.frameBytes(window.bytes, at));
    }

    private boolean isNext(int at, long offset) throws IOException {
        return isWhole(at) && FrameFormat.firstOffset(window.bytes, at - window.base) == offset;
    }

    private boolean looksLikeFrame(int at) throws IOException {
        return looksLikeFrame(at, fileBytes);
    }

    private boolean looksLikeFrame(int at, int limit) throws IOException {
        return at <= fileBytes - FrameFormat.HEADER_BYTES
                && window.load(at, FrameFormat.HEADER_BYTES)
                && FrameFormat.looksLikeFrame(
                        window.bytes,
                        at - window.base,
                        limit - at,
                        (int) header.streamId(),
                        header.salt());
    }

    private boolean isWhole(int at) throws IOException {
        return looksLikeFrame(at)
                && window.isWholeFrame(
                        at, FrameFormat.frameBytes(window.bytes, at - window.base), crc);
    }

    private int nextWholeFrame(int from) throws IOException {
        for (int at = from; at <= fileBytes - FrameFormat.HEADER_BYTES; ) {
            int zeros = zerosFrom(at);
            if (zeros >= FrameFormat.ALIGNMENT) {
                at += zeros / FrameFormat.ALIGNMENT * FrameFormat.ALIGNMENT;
                continue;
            }
            if (isWhole(at)
                    && FrameFormat.firstOffset(window.bytes, at - window.base) > nextOffset) {
                return at;
            }
            at += FrameFormat.ALIGNMENT;
        }
        return -1;
    }

    /** How many zeros there are from a position on, up to a limit. */
    private int zerosFrom(int at) throws IOException {
        int length = Math.min(Zeros.BYTES_MAX, fileBytes - at);
        if (length == 0 || !window.load(at, length)) {
            return 0;
        }
        return Zeros.from(window.view, at - window.base, length);
    }

    /**
     * Returns whether some sector of a range looks as if it was never written. The range's first
     * sector may also hold earlier frames, and a trimmed file may end within its last sector.
     */
    private boolean looksLost(int from, int to) throws IOException {
        int headerInSector = Math.min(FrameFormat.HEADER_BYTES, SECTOR_BYTES - from % SECTOR_BYTES);
        if (zerosFrom(from) >= Math.min(headerInSector, to - from)) {
            return true;
        }
        for (int at = from / SECTOR_BYTES * SECTOR_BYTES;
                at < Math.min(to, fileBytes);
                at += SECTOR_BYTES) {
            if (zerosFrom(at) >= Math.min(SECTOR_BYTES, fileBytes - at)) {
                return true;
            }
        }
        return false;
    }

    private void cutWhatNeverWas() {
        for (int at = 0; at < holes.size(); at++) {
            Hole hole = holes.get(at);
            if (hole.looksLost() && Math.max(durableSeen, mark.bytes()) <= hole.position()) {
                garbageBytes += lastPosition - hole.position();
                position = hole.position();
                nextOffset = hole.offset();
                timestampMillis = hole.precedingMillis();
                index.forgetFrom(position);
                holes.subList(at, holes.size()).clear();
                tailLooksLost = true;
                tail = Finding.LOST_WRITES;
                cut = true;
                return;
            }
        }
    }

    /** Nothing whole follows, but the mark says that something whole was here. */
    private void keepDamagedLast() {
        if (position < mark.bytes()) {
            long lostTo = Math.max(nextOffset, header.firstOffset() + mark.entries());
            holes.add(new Hole(position, nextOffset, lostTo, mark.bytes(), false, timestampMillis));
            nextOffset = lostTo;
            int end = Math.min(mark.bytes(), fileBytes);
            garbageBytes = Math.max(0, position + garbageBytes - end);
            position = end;
        }
    }

    /** Damage that is kept: reading it is an error, and the stream takes no more entries. */
    public List<Hole> holes() {
        return holes;
    }

    /** Where the kept part of the file ends. */
    public int end() {
        return position;
    }

    /** Bytes from a position on, up to the last that is not zero. */
    private int garbageFrom(int from) throws IOException {
        int last = from;
        for (int at = from; at < fileBytes; ) {
            int zeros = zerosFrom(at);
            at += zeros;
            if (zeros < Zeros.BYTES_MAX && at < fileBytes) {
                at++;
                last = at;
            }
        }
        return last - from;
    }

    /** Bytes behind the kept part, up to the last that is not zero. */
    public int garbageBytes() {
        return garbageBytes;
    }

    /** What explains the {@link #garbageBytes}. */
    Finding tail() {
        return tail;
    }

    /** Nothing seems to have been written behind the kept part. */
    boolean isTailLost() {
        return tailLooksLost;
    }

    /** Entries of this very file were lost: in the middle, or up to where it was trimmed. */
    boolean isLostWithin() {
        boolean trimmed = header.fileBytes() > fileBytes;
        return cut || trimmed && tailLooksLost && position < fileBytes;
    }

    /** A power cut dropped a write in the middle of the file; it is cut there. */
    boolean isCut() {
        return cut;
    }

    /** What the frames say was durable when they were written. */
    int durableBytes() {
        return durableSeen;
    }

    /** Offset after the last entry that is kept. */
    public long nextOffset() {
        return nextOffset;
    }

    /** No entry that is kept is younger. */
    long timestampMillis() {
        return timestampMillis;
    }
}
