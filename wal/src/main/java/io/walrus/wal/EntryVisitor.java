package io.walrus.wal;

import java.nio.ByteBuffer;

/**
 * Receives entries in offset order from {@link Wal#visit} or {@link Wal#visitNext}, on the thread
 * that called that method.
 */
@FunctionalInterface
public interface EntryVisitor {

    /**
     * Processes one entry.
     *
     * @param offset the entry's offset in the topic
     * @param timestampMillis the wall-clock time of the append, in milliseconds since the epoch
     * @param payload the data, in a read-only buffer from its position to its limit. The buffer is
     *     reused, so copy any bytes that you need after this call.
     * @return {@code true} to continue with the next entry, or {@code false} to stop after this one
     */
    boolean visit(long offset, long timestampMillis, ByteBuffer payload);
}
