package io.walrus.node.task;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Periodic work whose timer runs only while something is pending, so that an idle node does not
 * wake up for it.
 *
 * <p>The owner first records what is pending, and then calls {@link #request}. The work runs within
 * one interval, and again after each interval for as long as it returns true. Thread-safe; the work
 * runs on the scheduler's thread and must not block.
 */
public final class Ticker {

    private record Timer(Scheduler scheduler, long intervalMillis) {}

    private final BooleanSupplier work;

    /** Whether a tick is scheduled, or will be when the ticker starts. */
    private final AtomicBoolean isRequested = new AtomicBoolean();

    /** Null before the start and after the stop. Written under the lock of this ticker. */
    private volatile @Nullable Timer timer;

    /**
     * @param work returns whether anything is still pending
     */
    public Ticker(BooleanSupplier work) {
        this.work = work;
    }

    /** Returns a ticker that is already started. */
    public static Ticker started(Scheduler scheduler, long intervalMillis, BooleanSupplier work) {
        var ticker = new Ticker(work);
        ticker.timer = new Timer(scheduler, intervalMillis);
        return ticker;
    }

    /** Starts the ticker with one tick, which serves all earlier requests. */
    public synchronized void start(Scheduler scheduler, long intervalMillis) {
        timer = new Timer(scheduler, intervalMillis);
        isRequested.set(true);
        scheduler.schedule(intervalMillis, this::onTimer);
    }

    /** Asks for a tick. This costs one volatile read if a tick is already scheduled. */
    public void request() {
        if (!isRequested.get()) {
            schedule();
        }
    }

    /** Runs the work on the calling thread, whether or not it was requested. */
    public void tick() {
        boolean isPending = true;
        try {
            isPending = work.getAsBoolean();
        } finally {
            if (isPending) {
                request();
            }
        }
    }

    /** Discards the scheduled tick and all later requests. */
    public synchronized void stop() {
        timer = null;
    }

    private synchronized void schedule() {
        Timer running = timer;
        if (!isRequested.getAndSet(true) && running != null) {
            running.scheduler().schedule(running.intervalMillis(), this::onTimer);
        }
    }

    private void onTimer() {
        if (timer != null) {
            // Cleared first, so that a request during the work leads to another tick.
            isRequested.set(false);
            tick();
        }
    }
}
