package io.walrus.report;

import java.util.Map;
import java.util.TreeMap;

/**
 * The size of one replica of a partition, which is the reply to {@code USAGE}.
 *
 * @param segments by number
 * @param isComplete false if the size of some segment is not known
 * @param indexBytes the disk space of the key index on the node that has answered, which the total
 *     does not include
 */
public record Usage(
        Size total,
        boolean isComplete,
        Map<Integer, Size> segments,
        @ReportJson.OmitEmpty long indexBytes) {

    /** Creates the usage of a partition without a key index. */
    public Usage(Size total, boolean isComplete, Map<Integer, Size> segments) {
        this(total, isComplete, segments, 0);
    }

    /**
     * The size of some entries.
     *
     * @param bytes the logical size, which the entries would have without compression
     * @param storedBytes the disk space that they use
     */
    public record Size(long bytes, long storedBytes) implements ReportJson.Inline {
        public static final Size NONE = new Size(0, 0);

        public Size plus(Size other) {
            return new Size(bytes + other.bytes, storedBytes + other.storedBytes);
        }
    }

    /** Adds up the segments. */
    public Usage(Map<Integer, Size> segments, boolean isComplete) {
        this(
                segments.values().stream().reduce(Size.NONE, Size::plus),
                isComplete,
                new TreeMap<>(segments));
    }
}
