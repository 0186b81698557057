package io.walrus.node.segment.compaction;

/**
 * The limits of a node's {@link Cleaner}.
 *
 * @param keysMax how many keys are mapped at a time, if the memory budget allows that many
 * @param mergedBytesMax the uncompressed size up to which neighbouring segments are merged
 * @param bytesPerSecond the highest rate at which entries are rewritten while the node takes
 *     appends; they are scanned four times as fast. An idle node is not throttled
 * @param old when the segments of topics without compaction are merged or folded
 */
public record CleanerOptions(
        int keysMax, long mergedBytesMax, long bytesPerSecond, OldSegments old) {

    public static final CleanerOptions DEFAULTS =
            new CleanerOptions(Integer.MAX_VALUE, 128 << 20, 64 << 20, OldSegments.DEFAULTS);
}
