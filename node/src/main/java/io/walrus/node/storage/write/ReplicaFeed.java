package io.walrus.node.storage.write;

import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;

/**
 * Takes what the leader of a segment has written, for the other replicas.
 *
 * <p>Called by one thread at a time, in order and without a gap, before the entries are synced. It
 * must neither block nor throw, and the buffers are its own only until it returns.
 */
@FunctionalInterface
public interface ReplicaFeed {

    /** Of a segment that has no other replica. */
    ReplicaFeed NONE = (offset, entries, appendedAt) -> {};

    /**
     * @param offset the first one's
     * @param entries as the log keeps them
     * @param appendedAt the time that the log has for them, unless an earlier one is later
     */
    void written(long offset, List<ByteBuffer> entries, Instant appendedAt);
}
