package io.walrus.node.adapter.tcp;

import java.util.concurrent.TimeUnit;

/**
 * Decides whether a connection of the client port or the Kafka port has stalled. Event loop only.
 */
public final class ClientProgress {

    /** A connection has stalled if it finishes no frame and moves few bytes for this long. */
    public static final long STALL_MILLIS = 1_000;

    private static final long STALL_NANOS = TimeUnit.MILLISECONDS.toNanos(STALL_MILLIS);
    private static final int PROGRESS_BYTES_MIN = 64 << 10;

    private boolean isReset;
    private long progressBytes;
    private long checkedNanos;
    private long stalledNanos;

    public ClientProgress(long nowNanos) {
        this.checkedNanos = nowNanos;
    }

    /** Starts to measure again at the next check, for example because a frame is finished. */
    public void reset() {
        isReset = true;
    }

    /**
     * Call this four times in {@link #STALL_MILLIS}. A late check counts like a punctual one,
     * because no client can make progress while the event loop is busy, for example with encrypting
     * the replies to others.
     */
    public boolean hasStalled(long movedBytes, boolean isWaitingForClient, long nowNanos) {
        long elapsedNanos = nowNanos - checkedNanos;
        checkedNanos = nowNanos;
        stalledNanos += elapsedNanos > STALL_NANOS / 2 ? STALL_NANOS / 4 : elapsedNanos;
        if (isReset || !isWaitingForClient || movedBytes - progressBytes >= PROGRESS_BYTES_MIN) {
            isReset = false;
            progressBytes = movedBytes;
            stalledNanos = 0;
        }
        return stalledNanos >= STALL_NANOS;
    }
}
