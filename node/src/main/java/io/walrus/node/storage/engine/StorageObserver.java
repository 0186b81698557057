package io.walrus.node.storage.engine;

/**
 * Receives events of the store, for metrics.
 *
 * <p>Called on storage and engine threads: must return at once, never throw and never call back.
 */
public interface StorageObserver {

    /** Ignores all events. */
    StorageObserver NONE = new StorageObserver() {};

    /**
     * Entries of a topic were acknowledged.
     *
     * @param bytes the sum of their payloads' lengths
     * @param nanos from the append to its ack
     */
    default void appended(String topic, int entries, long bytes, long nanos) {}

    /** Numbered entries came again and were not stored twice. */
    default void repeated(int entries) {}

    /** An append has no known place: nothing was stored, or the outcome is unknown. */
    default void notAppended(AppendOutcome outcome) {}

    /** The write gate refused: this node does not hold the lease or the epoch. */
    default void fenced() {}

    /** A file was forced. */
    default void synced(long nanos) {}

    /** A sync failed: the log is failed for good until it is opened again. */
    default void failed(Throwable cause) {}
}
