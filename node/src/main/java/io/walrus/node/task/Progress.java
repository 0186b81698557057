package io.walrus.node.task;

import java.util.concurrent.CompletionStage;

/**
 * Distinguishes background work that is slow from work that hangs. Thread-safe; the lock guards
 * both fields.
 */
public final class Progress {

    private final ClusterClock clock;
    private int waits;
    private long advancedMillis;

    public Progress(ClusterClock clock) {
        this.clock = clock;
    }

    /**
     * Counts a wait as progress, however long it takes. The wait must either be certain to end, as
     * the pause of a rate limit is, or be for something that health watches separately.
     */
    public <T> CompletionStage<T> during(CompletionStage<T> wait) {
        addWaits(1);
        return wait.whenComplete((result, failure) -> addWaits(-1));
    }

    synchronized void advance() {
        advancedMillis = clock.monotonicMillis();
    }

    synchronized long idleMillis() {
        return waits > 0 ? 0 : clock.monotonicMillis() - advancedMillis;
    }

    private synchronized void addWaits(int count) {
        waits += count;
        advance();
    }
}
