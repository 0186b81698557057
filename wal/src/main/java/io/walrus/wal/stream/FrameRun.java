package io.walrus.wal.stream;

import io.walrus.wal.file.StreamFile;
import io.walrus.wal.format.FrameFormat;
import io.walrus.wal.format.JournalRecord;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Adjacent frames of a shared log that are submitted as one commit, so that a group of thousands of
 * appends has only a few commits with frames. The log's writer extends the run until the committer
 * closes it. A topic submits its own commit after its frame has joined a run, so that commit is
 * never in an earlier group than the run.
 */
public final class FrameRun {
    private static final long CLOSED = -1;

    private final StreamFile file;
    private final ByteBuffer buffer;

    /** The number of added frames in the high half, and the length of the run in the low half. */
    private final AtomicLong extent;

    FrameRun(PendingCommit first) {
        file = first.file;
        buffer = first.frame;

        extent = new AtomicLong(first.frameBytes);
    }

    /**
     * Adds the log's next frame, and returns false if it needs a commit of its own. Frames in the
     * same buffer are adjacent, because a buffer is not reused before they are committed.
     */
    @SuppressWarnings("ReferenceEquality") // It must be the same memory, whatever its contents.
    boolean extend(StreamFile to, ByteBuffer in, int frameBytes) {
        long now = extent.get();
        if (now == CLOSED || to != file || in != buffer) {
            return false;
        }
        int before = FrameFormat.padded((int) now);
        return JournalRecord.holds(before + frameBytes)
                && extent.compareAndSet(now, (((now >>> 32) + 1) << 32) | (before + frameBytes));
    }

    /** Ends the run, and makes the commit of its first frame cover all of them. */
    public void close(PendingCommit first) {
        long last = extent.getAndSet(CLOSED);
        int added = (int) (last >>> 32);
        first.frameBytes = (int) last;
        first.count += added;
        first.endOffset += added;
    }
}
