package io.walrus.node.storage.engine;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Measures how long this node's syncs typically take. The syncs of each short period are averaged
 * into a sample. The result is the median of the latest samples, so one stall does not change it.
 *
 * <p>Any thread may call, and nothing blocks. The lock guards the measurements, and is never held
 * during a call to the log or a listener.
 */
public final class SyncTimes {

    /** Even a spinning disk or a network volume normally syncs well within this time. */
    public static final long SLOW_MILLIS = 100;

    private static final int SAMPLES = 5;
    private static final long PERIOD_NANOS = Duration.ofMillis(400).toNanos();

    /** After this long without a sync, the samples no longer describe the disk. */
    private static final long OUTDATED_NANOS = Duration.ofSeconds(4).toNanos();

    /** A disk that accepts this much is busy, and its load would slow any other node down too. */
    public static final long BUSY_BYTES_PER_MILLI = 32 << 10;

    /** An idle network volume syncs faster than this. */
    private static final long SATURATED_MILLIS_MIN = 3;

    private static final double SATURATED_SHARE_MIN = 0.75;

    private final LongSupplier clockNanos;
    private final Supplier<CompletionStage<Duration>> log;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final LongAdder periodBytes = new LongAdder();
    private final Deque<Long> samplesMillis = new ArrayDeque<>();
    private long periodStartNanos;
    private long periodSyncNanos;
    private int periodSyncs;
    private long periodCopiedBytes;
    private boolean wasSaturated;
    private long slowMillis;
    private long lastSyncNanos;
    private long lastUseNanos;
    private boolean isProbing;

    /**
     * @param log runs {@link io.walrus.wal.Wal#probeSync}
     */
    public SyncTimes(LongSupplier clockNanos, Supplier<CompletionStage<Duration>> log) {
        this.clockNanos = clockNanos;
        this.log = log;
        this.periodStartNanos = clockNanos.getAsLong();
        this.lastSyncNanos = periodStartNanos;
        this.lastUseNanos = periodStartNanos - 2 * OUTDATED_NANOS;
    }

    /** Returns the typical duration, or empty if the disk is idle or is slow only from its load. */
    public synchronized Optional<Long> typicalMillis() {
        return isOutdatedAt(clockNanos.getAsLong())
                ? Optional.empty()
                : samplesMillis.stream().sorted().skip(samplesMillis.size() / 2).findFirst();
    }

    /**
     * Returns the sum of the latest slow samples. The disk has been slow for at least that long.
     */
    public synchronized Duration slowFor() {
        return Duration.ofMillis(slowMillis);
    }

    /** Whether the syncs are slow, regardless of those of other nodes. */
    public boolean isSlow() {
        return typicalMillis().orElse(0L) >= SLOW_MILLIS;
    }

    /** Whether real work has just met slow syncs. Probes alone must not cause more probes. */
    public synchronized boolean isSlowInUse() {
        return isSlow() && clockNanos.getAsLong() - lastUseNanos < 2 * OUTDATED_NANOS;
    }

    /** Adds a listener that runs after each sample while the syncs are slow. It must not block. */
    public void whileSlow(Runnable listener) {
        listeners.add(listener);
    }

    /** Makes a sync in order to measure it, unless there has just been one. */
    public void probe() {
        synchronized (this) {
            if (isProbing || clockNanos.getAsLong() - lastSyncNanos < PERIOD_NANOS / 2) {
                return;
            }
            isProbing = true;
        }
        var unused =
                CompletableFuture.completedStage(log)
                        .thenCompose(Supplier::get)
                        .whenComplete((took, failure) -> probed(took));
    }

    /** A failure is left to {@link DiskWatch}, which finds its cause. */
    private void probed(@Nullable Duration took) {
        if (took != null) {
            measured(took.toNanos(), false);
        }
        synchronized (this) {
            isProbing = false;
        }
    }

    /**
     * Whether the appends of the last period wrote much, and nearly always kept a long sync
     * running.
     */
    synchronized boolean isSaturated() {
        return wasSaturated && clockNanos.getAsLong() - periodStartNanos < 2 * PERIOD_NANOS;
    }

    /** Reports that some of the written bytes were not appends. */
    synchronized void copied(long bytes) {
        periodCopiedBytes += bytes;
    }

    void written(long bytes) {
        periodBytes.add(bytes);
    }

    void synced(long nanos) {
        measured(nanos, true);
    }

    private void measured(long nanos, boolean isUse) {
        if (add(nanos, isUse) && isSlow()) {
            listeners.forEach(Runnable::run);
        }
    }

    /** Returns whether this sync has ended a period. */
    private synchronized boolean add(long nanos, boolean isUse) {
        long now = clockNanos.getAsLong();
        if (isUse) {
            lastUseNanos = now;
        }
        if (isOutdatedAt(now - nanos)) {
            samplesMillis.clear();
            periodSyncNanos = 0;
            slowMillis = 0;
            periodSyncs = 0;
        }
        lastSyncNanos = now;
        periodSyncNanos += nanos;
        periodSyncs++;
        if (now - periodStartNanos < PERIOD_NANOS) {
            return false;
        }
        endPeriod(now);
        return true;
    }

    private void endPeriod(long nowNanos) {
        long meanMillis = TimeUnit.NANOSECONDS.toMillis(periodSyncNanos / periodSyncs);
        long periodMillis = TimeUnit.NANOSECONDS.toMillis(nowNanos - periodStartNanos);
        long bytes = periodBytes.sumThenReset();
        wasSaturated =
                (bytes - periodCopiedBytes) / periodMillis >= BUSY_BYTES_PER_MILLI
                        && meanMillis >= SATURATED_MILLIS_MIN
                        && periodSyncNanos >= SATURATED_SHARE_MIN * (nowNanos - periodStartNanos);
        periodCopiedBytes = 0;
        boolean isBusy = bytes / periodMillis >= BUSY_BYTES_PER_MILLI;
        slowMillis = isBusy || meanMillis < SLOW_MILLIS ? 0 : slowMillis + meanMillis;
        if (isBusy && meanMillis >= SLOW_MILLIS) {
            samplesMillis.clear();
        } else {
            samplesMillis.addLast(meanMillis);
        }
        if (samplesMillis.size() > SAMPLES) {
            samplesMillis.removeFirst();
        }
        periodStartNanos = nowNanos;
        periodSyncNanos = 0;
        periodSyncs = 0;
    }

    private boolean isOutdatedAt(long nanos) {
        return !isProbing && nanos - lastSyncNanos > OUTDATED_NANOS;
    }
}
