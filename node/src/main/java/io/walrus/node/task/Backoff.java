package io.walrus.node.task;

/**
 * A pause that doubles while an operation keeps failing. Thread-safe; the lock guards both times.
 */
public final class Backoff {

    private final ClusterClock clock;
    private final long millisMin;
    private final long millisMax;
    private long pauseMillis;
    private long endMillis;

    public Backoff(ClusterClock clock, long millisMin, long millisMax) {
        this.clock = clock;
        this.millisMin = millisMin;
        this.millisMax = millisMax;
    }

    /** Returns the remaining pause. Concurrent attempts that fail together count once. */
    public synchronized long failed() {
        if (remainingMillis() == 0) {
            pauseMillis = Math.min(millisMax, Math.max(millisMin, 2 * pauseMillis));
            endMillis = clock.monotonicMillis() + pauseMillis;
        }
        return remainingMillis();
    }

    public synchronized void succeeded() {
        pauseMillis = 0;
        endMillis = 0;
    }

    public synchronized boolean isFailing() {
        return pauseMillis > 0;
    }

    /** Returns the monotonic time at which the latest pause ends, or 0 unless it is failing. */
    public synchronized long endMillis() {
        return endMillis;
    }

    public synchronized long remainingMillis() {
        return Math.max(0, endMillis - clock.monotonicMillis());
    }
}
