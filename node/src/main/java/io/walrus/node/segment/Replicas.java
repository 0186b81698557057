package io.walrus.node.segment;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Replica;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.write.DurableQuorum;
import io.walrus.node.storage.write.ReplicaFeed;
import io.walrus.node.task.Stalls;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The other replicas of segments, as far as the life of a segment needs them. */
public interface Replicas {

    /** Begins to send what this node writes into a segment to the other replicas. */
    ReplicaFeed open(StoredSegment segment, SegmentMetadata known, DurableQuorum quorum);

    /**
     * Has the replicas of a segment that this node wrote seal it at its count. Completes with those
     * that have, once they are enough. Fails with {@code DAMAGED} if no replica can supply an
     * entry.
     */
    CompletionStage<List<Replica>> seal(
            StoredSegment segment, SegmentMetadata known, long count, Stalls.Work work);

    /** The segment is led here no more: nothing is sent any longer. */
    void close(StoredSegment segment);

    /** Finds the count of the segments whose leaders are gone, if that is this node's task. */
    void recover(Collection<TopicMetadata> topics);

    /** Where the shared cursor stands that this node moved as the leader of that segment. */
    CompletionStage<CursorPosition> cursor(StoredTopic topic, int segment);
}
