package io.walrus.node.storage.write;

import io.walrus.node.storage.format.StoredSegment;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Connects a {@code SegmentStore} to the parts of its node that act on clients' demand. */
public interface SegmentDemand {

    /** For a store whose owner opens all writers itself. */
    SegmentDemand NONE =
            new SegmentDemand() {
                @Override
                public CompletionStage<Void> open(StoredSegment segment) {
                    return CompletableFuture.completedStage(null);
                }

                @Override
                public boolean isAwaited(String topic) {
                    return false;
                }

                @Override
                public int ledCount() {
                    return 0;
                }
            };

    /** Opens the writer of a segment; fails unless this node may write to the segment now. */
    CompletionStage<Void> open(StoredSegment segment);

    /** Whether appends or other requests are waiting for the topic on this node. */
    boolean isAwaited(String topic);

    /** The number of open segments that this node leads, with or without a writer. */
    int ledCount();
}
