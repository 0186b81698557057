package io.walrus.wal.recovery;

import java.nio.file.Path;
import java.util.List;

/**
 * A stream as recovery leaves it.
 *
 * @param files oldest first
 * @param highestSeq number of the last file that was there, also if it was removed
 * @param endOffset where the next entry goes
 * @param timestampMillis no entry is younger; 0 if the last file did not have to be read
 * @param stopped why it takes no more entries; null if it does
 * @param lost what was written behind the last entry and is no entry; null if there was nothing
 */
public record RecoveredStream(
        List<RecoveredFile> files,
        int highestSeq,
        long endOffset,
        long timestampMillis,
        String stopped,
        Lost lost) {

    /**
     * Where what was lost begins.
     *
     * @param torn a write was cut short; else a power cut took entries that were never durable
     */
    public record Lost(Path file, long position, boolean torn) {}
}
