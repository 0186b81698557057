package io.walrus.report;

import java.util.List;
import java.util.Optional;

/**
 * The entries that the cluster has lost, and that one node has set aside.
 *
 * @param copies up to 1,000 of {@code count}
 */
public record SetAsideList(int count, List<Copy> copies) {

    /**
     * The offsets {@code [from, end)} within one segment.
     *
     * @param copy the node's number for a copy that it has moved aside whole, because the metadata
     *     does not account for it or it differs from the other replicas; empty for the lost end of
     *     a segment
     */
    public record Copy(
            String topic,
            int partition,
            boolean isPartitioned,
            boolean isCompacted,
            int segment,
            long generation,
            long from,
            long end,
            Optional<Integer> copy) {

        /** Creates the row of a segment's lost end. */
        public Copy(
                String topic,
                int partition,
                boolean isPartitioned,
                boolean isCompacted,
                int segment,
                long generation,
                long from,
                long end) {
            this(
                    topic,
                    partition,
                    isPartitioned,
                    isCompacted,
                    segment,
                    generation,
                    from,
                    end,
                    Optional.empty());
        }

        /** Returns the name of the partition, such as {@code orders} or {@code orders@2}. */
        public String name() {
            return isPartitioned ? topic + "@" + partition : topic;
        }
    }
}
