package io.walrus.wal;

import java.nio.ByteBuffer;

/** Sees entries one after the other, in a buffer that is reused: {@link Wal#visit}. */
@FunctionalInterface
public interface EntryVisitor {

    /**
     * @param offset its place in the topic
     * @param timestampMillis wall-clock time of its append, milliseconds since 1970
     * @param payload its bytes, read-only, from the position to the limit; valid during this call
     *     only, because the next entry gets the same buffer
     * @return whether to go on with the next entry
     */
    boolean visit(long offset, long timestampMillis, ByteBuffer payload);
}
