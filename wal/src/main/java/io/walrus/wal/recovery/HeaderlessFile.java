package io.walrus.wal.recovery;

import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.file.ChannelFileIo;
import io.walrus.wal.file.FileView;
import io.walrus.wal.format.FileHeader;
import io.walrus.wal.format.FrameFormat;
import io.walrus.wal.format.Zeros;
import java.io.IOException;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A file whose header is lost. Its first frame repeats the header's fields. If that frame is lost
 * too, any whole frame that was written when part of the file was durable shows that this is
 * damage, and not a write that a power cut dropped.
 */
final class HeaderlessFile {

    private final FileView window;
    private final int bytes;
    private final long streamId;
    private final CRC32C crc = new CRC32C();

    /** Not closed with this: the file is its caller's. */
    HeaderlessFile(DiskFile file, long streamId) throws IOException {
        this.window = ChannelFileIo.wideWindow(file);
        this.bytes = (int) file.size();
        this.streamId = streamId;
    }

    /** The first frame repeats what the header said; null if that one is damaged too. */
    FileHeader headerByFirstFrame(int seq) throws IOException {
        int at = FileHeader.BYTES;
        if (at > bytes - FrameFormat.HEADER_BYTES || !isFrame(at)) {
            return null;
        }
        int index = at - window.base;
        return new FileHeader(
                streamId,
                seq,
                FrameFormat.salt(window.bytes, index),
                FrameFormat.firstOffset(window.bytes, index),
                FrameFormat.timestampMillis(window.bytes, index),
                bytes);
    }

    /**
     * Rebuilds the header of a sealed topic's file that has also lost its first frame. A damaged
     * frame's payload may look like frames, so only the last frame is trusted for the salt.
     *
     * @return null unless that frame ends at {@code endOffset}, and all frames with its salt start
     *     after {@code startOffset}
     */
    @Nullable FileHeader headerByLastFrame(int seq, long startOffset, long endOffset)
            throws IOException {
        FileHeader header = null;
        long reached = -1;
        for (int at = FileHeader.BYTES; at <= bytes - FrameFormat.HEADER_BYTES; ) {
            if (!isFrame(at)) {
                at += FrameFormat.ALIGNMENT;
                continue;
            }
            window.require(at, FrameFormat.HEADER_BYTES);
            int index = at - window.base;
            int salt = FrameFormat.salt(window.bytes, index);
            long first = FrameFormat.firstOffset(window.bytes, index);
            if (header == null || header.salt() != salt) {
                // The lost frame had at least one entry.
                long millis = FrameFormat.timestampMillis(window.bytes, index);
                header = new FileHeader(streamId, seq, salt, first - 1, millis, bytes);
            }
            reached = first + FrameFormat.count(window.bytes, index);
            at += FrameFormat.padded(FrameFormat.frameBytes(window.bytes, index));
        }
        return header != null && header.firstOffset() >= startOffset && reached == endOffset
                ? header
                : null;
    }

    /** Whether any frame in it says that something in it was durable. Reads all of it. */
    boolean tellsOfDurable() throws IOException {
        for (int at = 0; at <= bytes - FrameFormat.HEADER_BYTES; ) {
            int zeros = zerosFrom(at) / FrameFormat.ALIGNMENT * FrameFormat.ALIGNMENT;
            if (zeros == 0 && isFrame(at)) {
                int index = at - window.base;
                if (FrameFormat.durable(window.bytes, index) > FileHeader.BYTES) {
                    return true;
                }
            }
            at += Math.max(zeros, FrameFormat.ALIGNMENT);
        }
        return false;
    }

    private int zerosFrom(int at) throws IOException {
        int length = Math.min(Zeros.BYTES_MAX, bytes - at);
        return window.load(at, length) ? Zeros.from(window.view, at - window.base, length) : 0;
    }

    /** Its salt is nowhere else to compare with: the frame's own checksum has to do. */
    private boolean isFrame(int at) throws IOException {
        return window.load(at, FrameFormat.HEADER_BYTES)
                && FrameFormat.looksLikeFrame(
                        window.bytes,
                        at - window.base,
                        bytes - at,
                        (int) streamId,
                        FrameFormat.salt(window.bytes, at - window.base))
                && window.isWholeFrame(
                        at, FrameFormat.frameBytes(window.bytes, at - window.base), crc);
    }
}
