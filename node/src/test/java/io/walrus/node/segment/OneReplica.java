package io.walrus.node.segment;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Replica;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.write.DurableQuorum;
import io.walrus.node.storage.write.ReplicaFeed;
import io.walrus.node.task.Stalls;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A node whose segments nobody else has. */
record OneReplica(SegmentStore store) implements Replicas {

    @Override
    public ReplicaFeed open(StoredSegment segment, SegmentMetadata known, DurableQuorum quorum) {
        return ReplicaFeed.NONE;
    }

    @Override
    public CompletionStage<List<Replica>> seal(
            StoredSegment segment, SegmentMetadata known, long count, Stalls.Work work) {
        return CompletableFuture.completedStage(List.of());
    }

    @Override
    public void close(StoredSegment segment) {}

    @Override
    public void recover(Collection<TopicMetadata> topics) {}

    @Override
    public CompletionStage<CursorPosition> cursor(StoredTopic topic, int segment) {
        return store.cursors().position(topic);
    }
}
