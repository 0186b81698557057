package io.walrus.node.segment.tiering;

/**
 * A pause that doubles while an operation keeps failing. The job must also report its attempts to
 * {@link JobOutcomes}, so that health shows them. Thread-safe; the lock guards both times.
 */
final class RetryPause {

    private static final long MILLIS_MIN = 1_000;
    private static final long MILLIS_MAX = 16_000;

    private final TieringNode node;
    private long pauseMillis;
    private long endMillis;

    RetryPause(TieringNode node) {
        this.node = node;
    }

    /** Concurrent attempts that fail together count once. */
    synchronized void failed() {
        if (remainingMillis() == 0) {
            pauseMillis = Math.min(MILLIS_MAX, Math.max(MILLIS_MIN, 2 * pauseMillis));
            endMillis = node.monotonicMillis() + pauseMillis;
        }
    }

    synchronized void succeeded() {
        pauseMillis = 0;
        endMillis = 0;
    }

    synchronized boolean isFailing() {
        return pauseMillis > 0;
    }

    synchronized long endMillis() {
        return endMillis;
    }

    synchronized long remainingMillis() {
        return Math.max(0, endMillis - node.monotonicMillis());
    }
}
