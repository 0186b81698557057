package io.walrus.metadata.lease;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentId;

/** Names the segment whose lease a test checks. */
public final class LastSegment {
    private LastSegment() {}

    /** An unknown topic gets the number of a first segment. */
    public static SegmentId of(ClusterMetadata view, String topic) {
        return new SegmentId(
                topic, view.topic(topic).map(known -> known.lastSegment().number()).orElse(1));
    }
}
