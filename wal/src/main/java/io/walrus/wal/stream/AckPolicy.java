package io.walrus.wal.stream;

/** Decides when an append is acknowledged: the implementation of the fsync policy. */
public interface AckPolicy {

    /**
     * The frame just written may be acknowledged and shown at once. Called under the stream's lock;
     * {@code firstOffset} is the frame's; if false, {@link #submit} follows under the same lock.
     */
    boolean isImmediate(Stream stream, long firstOffset);

    /**
     * Queues what must wait for the disk. Those of one stream become visible, and are settled, in
     * the order of their submission. Never blocks.
     */
    void submit(PendingCommit pending);

    /** Blocks until a submitted commit is settled, and throws its failure if it has one. */
    default void await(PendingCommit pending) {
        pending.await();
    }

    /** Whether every frame must be submitted, so that it is copied to the journal. */
    default boolean isJournaled() {
        return false;
    }
}
