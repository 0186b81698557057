package io.walrus.node.storage;

import java.util.Map;
import java.util.TreeMap;

/**
 * The size of one replica of a partition.
 *
 * @param segments by number
 * @param isComplete false if the size of some segment is not known
 */
public record Usage(Map<Integer, Size> segments, boolean isComplete) {

    /**
     * The size of some entries.
     *
     * @param bytes the logical size, which the entries would have without compression
     * @param storedBytes the disk space that they use
     */
    public record Size(long bytes, long storedBytes) {
        public static final Size NONE = new Size(0, 0);

        public Size plus(Size other) {
            return new Size(bytes + other.bytes, storedBytes + other.storedBytes);
        }
    }

    public Usage {
        segments = new TreeMap<>(segments);
    }

    public Size total() {
        return segments.values().stream().reduce(Size.NONE, Size::plus);
    }
}
