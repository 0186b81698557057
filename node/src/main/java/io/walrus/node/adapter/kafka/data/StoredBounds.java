package io.walrus.node.adapter.kafka.data;

import static org.apache.kafka.common.requests.ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP;
import static org.apache.kafka.common.requests.ListOffsetsRequest.EARLIEST_PENDING_UPLOAD_TIMESTAMP;
import static org.apache.kafka.common.requests.ListOffsetsRequest.EARLIEST_TIMESTAMP;
import static org.apache.kafka.common.requests.ListOffsetsRequest.LATEST_TIERED_TIMESTAMP;

import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;

/**
 * The offsets of ListOffsets that follow from the metadata: the start, and the ends of the tiers.
 */
final class StoredBounds {

    static final long NONE = -1;

    private StoredBounds() {}

    static boolean covers(long timestamp) {
        return timestamp == EARLIEST_TIMESTAMP
                || timestamp == EARLIEST_LOCAL_TIMESTAMP
                || timestamp == LATEST_TIERED_TIMESTAMP
                || timestamp == EARLIEST_PENDING_UPLOAD_TIMESTAMP;
    }

    /** Returns the offset for a timestamp that this class covers, or {@link #NONE}. */
    static long of(TopicMetadata partition, long timestamp) {
        long start = partition.startOffset();
        if (timestamp == EARLIEST_TIMESTAMP) {
            return start;
        }
        if (timestamp == EARLIEST_LOCAL_TIMESTAMP) {
            return partition.segments().stream()
                    .filter(SegmentMetadata::isOffloaded)
                    .mapToLong(segment -> segment.endOffset().orElse(start))
                    .reduce(start, Math::max);
        }
        long last = lastUploaded(partition);
        if (timestamp == LATEST_TIERED_TIMESTAMP) {
            return last;
        }
        return partition.isTiered() || last != NONE ? Math.max(start, last + 1) : NONE;
    }

    /** Uploads can finish out of order, but clients assume that nothing earlier is pending. */
    private static long lastUploaded(TopicMetadata partition) {
        long last = NONE;
        for (SegmentMetadata segment : partition.segments()) {
            if (segment.endOffset().isEmpty()) {
                break;
            }
            long end = segment.endOffset().getAsLong();
            if (segment.isUploaded() || segment.isOffloaded()) {
                last = end - 1;
            } else if (segment.records() > 0
                    && !segment.isGivenUp()
                    && end > partition.startOffset()) {
                break;
            }
        }
        return last;
    }
}
