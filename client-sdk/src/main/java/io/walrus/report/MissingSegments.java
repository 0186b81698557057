package io.walrus.report;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The segments that no node can supply, in reply to MISSING and GIVEUP.
 *
 * @param segments the first 1,000 of {@code count}
 */
public record MissingSegments(int count, List<Segment> segments, boolean usesTransactions) {

    /**
     * A missing segment of a partition, or of one of its groups.
     *
     * @param holds the kind of data, such as {@code group} or {@code kafka_offsets}
     * @param entries empty if the segment was not sealed
     */
    public record Segment(
            String topic,
            int partition,
            String holds,
            int segment,
            List<Integer> remainingReplicas,
            boolean isGivenUp,
            Optional<String> group,
            OptionalLong entries) {}
}
