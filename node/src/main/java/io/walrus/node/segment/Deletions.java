package io.walrus.node.segment;

import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import java.util.function.Predicate;

/** Deletes data from this node's disk, at its own pace. Any thread may call; nothing blocks. */
public interface Deletions {

    /** Queues a segment that has no writer. */
    void add(StoredSegment segment);

    /** Queues what a topic without writers has besides its segments. */
    void add(StoredTopic topic);

    /** Reports new segments, with which the deletions have to keep up. */
    void created(int segments);

    /** The number of segments that wait. */
    int backlog();

    /** How long the deletion of that many small segments pauses at the current pace. */
    long millisFor(int segments);

    /** Whether all queued deletions have finished. */
    boolean isIdle();

    /** Whether the disk needs the space now. */
    boolean isUrgent();

    /** Sets who finds and adds the data again after its deletion has failed. */
    void whenFailed(Runnable listener);

    /** Sets the check that spares a segment which has become needed again while it was queued. */
    void unless(Predicate<StoredSegment> isNeeded);

    /** Leaves the rest to the next start, because the store is about to close. */
    void stop();
}
