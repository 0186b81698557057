package io.walrus.node.operation.group;

import io.walrus.node.task.Scheduler;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/**
 * The time of one coordinator, in which all deadlines of its group are expressed.
 *
 * <p>It starts at the wall clock, because earlier releases compare stored deadlines with theirs.
 * From then on it follows the monotonic clock, so a step of the wall clock moves no deadline.
 *
 * <p>If the two differ by more than 5 seconds for a minute, the coordinator starts a new segment.
 */
final class GroupClock {

    private static final long OFFSET_MILLIS_MAX = 5_000;
    private static final long OFFSET_DURATION_MILLIS_MAX = 60_000;

    private final Scheduler scheduler;
    private final LongSupplier wallMillis;
    private final long startMillis;
    private final long startNanos;

    /** When the wall clock was first seen to differ, or {@link Long#MAX_VALUE} if it agrees. */
    private volatile long differsSinceMillis = Long.MAX_VALUE;

    GroupClock(Scheduler scheduler, LongSupplier wallMillis) {
        this.scheduler = scheduler;
        this.wallMillis = wallMillis;
        this.startMillis = wallMillis.getAsLong();
        this.startNanos = scheduler.nanoTime();
    }

    long millis() {
        return startMillis + TimeUnit.NANOSECONDS.toMillis(scheduler.nanoTime() - startNanos);
    }

    CompletionStage<Void> delay(long millis) {
        return scheduler.delay(millis);
    }

    /** Fails with a {@link TimeoutException} unless the stage completes in time. */
    <T> CompletionStage<T> within(long millis, CompletionStage<T> stage) {
        return scheduler.within(millis, stage, TimeoutException::new);
    }

    /**
     * Whether the wall clock has shown another time for a minute. An earlier release would then
     * misread the stored deadlines, so they should be written again. Call it periodically while
     * {@link #differsFromWallClock}.
     */
    boolean hasLeftWallClock() {
        long now = millis();
        boolean agrees = Math.abs(wallMillis.getAsLong() - now) <= OFFSET_MILLIS_MAX;
        differsSinceMillis = agrees ? Long.MAX_VALUE : Math.min(differsSinceMillis, now);
        return !agrees && now - differsSinceMillis > OFFSET_DURATION_MILLIS_MAX;
    }

    /** Whether the wall clock showed another time at the last call of {@link #hasLeftWallClock}. */
    boolean differsFromWallClock() {
        return differsSinceMillis != Long.MAX_VALUE;
    }
}
