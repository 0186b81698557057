package io.walrus.report;

import java.util.List;

/**
 * The entries that the cluster has lost, and that one node has set aside.
 *
 * @param copies up to 1,000 of {@code count}
 */
public record SetAsideList(int count, List<Copy> copies) {

    /** The offsets {@code [from, end)} within one segment. */
    public record Copy(
            String topic,
            int partition,
            boolean isPartitioned,
            boolean isCompacted,
            int segment,
            long generation,
            long from,
            long end) {

        /** Returns the name of the partition, such as {@code orders} or {@code orders@2}. */
        public String name() {
            return isPartitioned ? topic + "@" + partition : topic;
        }
    }
}
