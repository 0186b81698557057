package io.walrus.node.task;

import java.util.concurrent.TimeUnit;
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

    /** A later deadline gets an early tick, which keeps the arithmetic from overflowing. */
    private static final long DELAY_MILLIS_MAX = TimeUnit.DAYS.toMillis(1);

    private final BooleanSupplier work;

    /** Whether a tick is scheduled, or will be when the ticker starts. */
    private final AtomicBoolean isRequested = new AtomicBoolean();

    /** Null before the start and after the stop. Written under the lock of this ticker. */
    private volatile @Nullable Timer timer;

    /**
     * Cancels the tick that {@link #requestAfter} has scheduled. Guarded by this, as its time is.
     */
    private @Nullable Runnable cancelAlarm;

    private long alarmNanos;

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

    /**
     * Asks for a tick at a deadline, but no sooner than after one interval. Only the earliest such
     * request is kept, so the work must repeat the later ones.
     */
    public synchronized void requestAfter(long delayMillis) {
        Timer running = timer;
        if (running == null) {
            return;
        }
        long millis = Math.min(DELAY_MILLIS_MAX, Math.max(delayMillis, running.intervalMillis()));
        long dueNanos = running.scheduler().nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        if (cancelAlarm == null || dueNanos - alarmNanos < 0) {
            cancelAlarm();
            alarmNanos = dueNanos;
            cancelAlarm = running.scheduler().scheduleTimeout(millis, this::onAlarm);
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
        cancelAlarm();
    }

    private synchronized void cancelAlarm() {
        if (cancelAlarm != null) {
            cancelAlarm.run();
            cancelAlarm = null;
        }
    }

    private void onAlarm() {
        cancelAlarm();
        if (timer != null && !isRequested.get()) {
            tick();
        }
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
