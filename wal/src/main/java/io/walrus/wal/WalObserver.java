package io.walrus.wal;

import java.nio.file.Path;

/**
 * Receives events from a log, typically to update metrics. Every method does nothing by default.
 *
 * <p>The log calls the observer on the thread that did the work, which can be one of its own
 * threads, so implementations must be thread-safe. They must return quickly and must not call the
 * log. They must not throw either, because an exception can stop the log until it is reopened.
 */
public interface WalObserver {

    /** An observer that ignores all events. */
    WalObserver NONE = new WalObserver() {};

    /**
     * Called when an append or a batch is acknowledged.
     *
     * @param entries the number of entries
     * @param bytes the total size of their payloads
     */
    default void appended(String topic, int entries, long bytes) {}

    /**
     * Called after a file has been synced.
     *
     * @param nanos the duration of the sync, in nanoseconds
     */
    default void synced(long nanos) {}

    /**
     * Called once, when a failure such as a failed write or sync stops the log. The log refuses all
     * further changes until it is reopened.
     */
    default void failed(Throwable cause) {}

    /** Called when an append is refused because the disk is full. */
    default void full(String topic) {}

    /**
     * Called when the log cannot delete or shrink a file or directory that it no longer needs, or
     * cannot close an idle file. A failed deletion is retried the next time the log is opened.
     */
    default void leftBehind(Path path, Throwable cause) {}

    /**
     * Called when a topic has been sealed and the seal is durable.
     *
     * @param endOffset the final end offset of the topic
     */
    default void sealed(String topic, long endOffset) {}

    /** Called when a topic has been deleted. */
    default void deleted(String topic) {}
}
