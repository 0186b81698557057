package io.walrus.wal.recovery;

import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.file.ChannelFileIo;
import io.walrus.wal.file.FileView;
import io.walrus.wal.format.FrameFormat;
import io.walrus.wal.format.JournalRecord;
import io.walrus.wal.format.Zeros;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Predicate;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads the records of one journal file through a window of limited size, because a journal may be
 * larger than the heap. One thread; the caller closes the file.
 */
final class JournalRecords {

    private final FileView window;
    private final int bytes;
    private final int salt;
    private final DamageCheck check;
    private final CRC32C crc = new CRC32C();

    /**
     * @param isRecycled whether the records of an earlier use follow the current ones
     */
    JournalRecords(DiskFile file, int salt, boolean isRecycled) throws IOException {
        this.window = ChannelFileIo.wideWindow(file);
        this.bytes = (int) file.size();
        this.salt = salt;
        this.check =
                new DamageCheck(
                        window,
                        bytes,
                        bytes,
                        isRecycled
                                ? DamageCheck.Background.OLD_SECTORS
                                : DamageCheck.Background.ZEROS);
    }

    int bytes() {
        return bytes;
    }

    /** The record at a position; null if there is none that is whole, its frame included. */
    @Nullable JournalRecord at(int position) throws IOException {
        JournalRecord record = headAt(position);
        boolean whole =
                record != null
                        && (record.kind() == JournalRecord.CURSOR || hasFrame(position, record));
        return whole ? record : null;
    }

    private @Nullable JournalRecord headAt(int position) throws IOException {
        return window.load(position, JournalRecord.HEADER_BYTES)
                ? JournalRecord.read(
                        window.bytes, position - window.base, Integer.MAX_VALUE, salt, crc)
                : null;
    }

    private boolean hasFrame(int position, JournalRecord record) throws IOException {
        int frameAt = position + JournalRecord.HEADER_BYTES;
        return window.load(frameAt, record.frameBytes())
                && FrameFormat.looksLikeFrame(
                        window.bytes,
                        frameAt - window.base,
                        record.frameBytes(),
                        (int) record.file().streamId(),
                        record.file().salt())
                && FrameFormat.crcOf(window.bytes, frameAt - window.base) == record.frameCrc()
                && FrameFormat.isWhole(window.bytes, window.view, crc, frameAt - window.base);
    }

    /** The frame of the record that was asked for last; it lasts until the next question. */
    ByteBuffer frame(int position, JournalRecord record) {
        int index = position + JournalRecord.HEADER_BYTES - window.base;
        return window.bytes.slice(index, record.frameBytes()).order(window.bytes.order());
    }

    /**
     * Whether a position without a whole record is damaged. Otherwise the records end there, or a
     * write was cut short. A journal file is synced at its full size, so no crash shortens it.
     */
    boolean isDamagedAt(int position) throws IOException {
        JournalRecord head = headAt(position);
        int frameAt = position + JournalRecord.HEADER_BYTES;
        boolean isDamaged =
                head == null
                        ? check.isDamaged(position, JournalRecord.expected(salt))
                        : head.frameBytes() > bytes - frameAt
                                || check.isDamaged(frameAt, head.expectedFrame());
        return isDamaged || nextAfter(position, record -> record.group() > position) >= 0;
    }

    /** Returns the position of the next whole record, or -1 if there is none. */
    int nextAfter(int position) throws IOException {
        return nextAfter(position, record -> true);
    }

    private int nextAfter(int position, Predicate<JournalRecord> wanted) throws IOException {
        for (int at = nextHead(position + FrameFormat.ALIGNMENT); at >= 0; ) {
            JournalRecord record = at(at);
            if (record != null && wanted.test(record)) {
                return at;
            }
            at = nextHead(at + FrameFormat.ALIGNMENT);
        }
        return -1;
    }

    /** What was never written is passed over in big steps: it is most of a young journal. */
    private int nextHead(int from) throws IOException {
        int at = from;
        while (window.load(at, JournalRecord.HEADER_BYTES)) {
            int index = at - window.base;
            int inSight = window.bytes.limit() - index;
            int zeros = Zeros.from(window.view, index, inSight) & -FrameFormat.ALIGNMENT;
            if (zeros == 0) {
                int found = JournalRecord.next(window.bytes, index, salt);
                if (found >= 0) {
                    return window.base + found;
                }
                int looked = inSight - JournalRecord.HEADER_BYTES;
                at += (looked & -FrameFormat.ALIGNMENT) + FrameFormat.ALIGNMENT;
            }
            at += zeros;
        }
        return -1;
    }
}
