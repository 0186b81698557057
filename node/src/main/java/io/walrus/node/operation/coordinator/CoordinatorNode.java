package io.walrus.node.operation.coordinator;

import io.walrus.metadata.SegmentId;
import io.walrus.node.routing.AppendListener;
import io.walrus.node.routing.AppendResult;
import io.walrus.node.segment.read.ReadBatch;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.AppendRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** What coordinators use of their node. Any thread may call; nothing blocks. */
public interface CoordinatorNode {

    void append(String topic, AppendRequest request, AppendListener listener);

    /** Completes with the first failure, or with the last result if there is none. */
    default CompletionStage<AppendResult> append(String topic, AppendRequest request) {
        var done = new CompletableFuture<AppendResult>();
        var left = new int[] {request.count()};
        append(
                topic,
                request,
                (count, result) -> {
                    left[0] -= count;
                    if (left[0] == 0 || result instanceof AppendResult.Failed) {
                        done.complete(result);
                    }
                });
        return done;
    }

    /**
     * Completes when all acknowledged appends are on this node's disk, whatever its fsync policy.
     */
    CompletionStage<Void> sync();

    /** Reads the payloads of consecutive entries of a segment, from any replica. */
    CompletionStage<ReadBatch> payloads(
            StoredSegment segment, long offset, int entriesMax, int bytesMax);

    /** Completes once this node's clock has been compared with those of the other nodes. */
    CompletionStage<Void> awaitClockCheck();

    /** Starts or joins the rollover of a segment that this node leads. */
    CompletionStage<Void> rollOver(SegmentId segment);

    /**
     * Returns whether this node holds the lease of an open segment at this moment, and has not
     * begun to roll it over. The next leader may serve before this node's view shows the seal.
     */
    boolean leads(StoredSegment segment);
}
