package io.walrus.node.segment.compaction;

/**
 * What a node's {@link Cleaner} has done since the node started.
 *
 * @param passes the passes that were completed
 * @param readBytes the uncompressed bytes that all passes have read
 */
public record CleanerReport(long passes, long failedPasses, long removedRecords, long readBytes) {

    static final CleanerReport NONE = new CleanerReport(0, 0, 0, 0);

    CleanerReport plus(CleanerReport other) {
        return new CleanerReport(
                passes + other.passes,
                failedPasses + other.failedPasses,
                removedRecords + other.removedRecords,
                readBytes + other.readBytes);
    }
}
