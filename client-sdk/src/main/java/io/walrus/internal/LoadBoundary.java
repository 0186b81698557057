package io.walrus.internal;

import io.vertx.core.buffer.Buffer;

/**
 * An item among the entries of a restore that covers no offset. It ends the node's current block,
 * and lets the node keep the following entries of a batch together until the next boundary. All
 * replicas thus write the same blocks, and buffer at most one block of the backup.
 */
public final class LoadBoundary {

    /** What one adds to a request. */
    public static final int WIRE_BYTES = Integer.BYTES + Long.BYTES;

    private LoadBoundary() {}

    public static Buffer create() {
        return Buffer.buffer(Long.BYTES).appendLong(Long.MIN_VALUE);
    }

    public static boolean is(Buffer item) {
        return item.length() == Long.BYTES && item.getLong(0) == Long.MIN_VALUE;
    }
}
