package io.walrus.wal.commit;

import io.walrus.wal.format.JournalRecord;
import io.walrus.wal.stream.PendingCommit;
import io.walrus.wal.stream.Stream;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Chooses the streams of a group that are synced in their own files, instead of being written
 * twice.
 *
 * <p>A usual cloud volume allows 125 MB and 3,000 requests a second, so a request is worth about 40
 * kB. Each file costs one. The files also share a commit of the file system's own journal, because
 * they grow, and that takes a few more requests and two more round trips.
 */
final class InPlaceStreams {

    private static final int STREAM_BYTES_MIN = 32 << 10;

    /** Just below a Kafka batch of 128 KiB, which is never quite full. */
    private static final int TOTAL_BYTES_MIN = 120 << 10;

    private InPlaceStreams() {}

    /**
     * Returns the chosen streams, with their bytes in the group.
     *
     * @param wouldWait whether a long sync is running, so that the journal is faster for any frame
     *     that it can hold
     */
    static Map<Stream, Long> among(List<PendingCommit> writes, boolean wouldWait) {
        long groupBytes = 0;
        boolean hasLargeFrame = false;
        for (PendingCommit at : writes) {
            groupBytes += at.file == null ? 0 : at.frameBytes;
            hasLargeFrame |= at.file != null && !JournalRecord.holds(at.frameBytes);
        }
        if (!hasLargeFrame && (wouldWait || groupBytes < TOTAL_BYTES_MIN)) {
            return Map.of();
        }
        for (PendingCommit at : writes) {
            at.stream.groupBytes += at.file == null ? 0 : at.frameBytes;
        }
        // A frame that the journal cannot hold exceeds both limits by itself.
        var heavy = new LinkedHashMap<Stream, Long>();
        for (PendingCommit at : writes) {
            if (at.stream.groupBytes >= STREAM_BYTES_MIN) {
                heavy.put(at.stream, at.stream.groupBytes);
            }
            at.stream.groupBytes = 0;
        }
        return heavy.values().stream().mapToLong(Long::longValue).sum() < TOTAL_BYTES_MIN
                ? Map.of()
                : heavy;
    }
}
