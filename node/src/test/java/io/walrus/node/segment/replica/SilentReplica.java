package io.walrus.node.segment.replica;

import io.walrus.node.storage.format.EntryHashes;
import io.walrus.node.storage.format.StoredSegment;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** This node's replicas, which answer only what a test overrides. */
class SilentReplica implements ReplicaLinks.Local {
    @Override
    public CompletionStage<SegmentRecovery.Answer> fence(StoredSegment segment, long epoch) {
        return new CompletableFuture<>();
    }

    @Override
    public CompletionStage<Void> copy(StoredSegment segment, long count, int source) {
        return new CompletableFuture<>();
    }

    @Override
    public CompletionStage<ReplicaRequests.Chunk> blocks(
            StoredSegment segment, long first, boolean hasZstd) {
        return new CompletableFuture<>();
    }

    @Override
    public CompletionStage<EntryHashes> hash(StoredSegment segment, long from, long end) {
        return new CompletableFuture<>();
    }
}
