package io.walrus.node.storage.engine;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongConsumer;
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
    private static final long BUSY_BYTES_PER_MILLI = 32 << 10;

    /** An idle network volume syncs faster than this. */
    private static final long SATURATED_MILLIS_MIN = 3;

    private static final double SATURATED_SHARE_MIN = 0.75;

    private final LongSupplier clockNanos;
    private final Supplier<CompletionStage<Duration>> log;
    private final LongAdder periodBytes = new LongAdder();
    private final Deque<Long> samplesMillis = new ArrayDeque<>();
    private long periodStartNanos;
    private long periodSyncNanos;
    private int periodSyncs;
    private long periodCopiedBytes;
    private boolean wasSaturated;
    private long lastSyncNanos;
    private long lastUseNanos;
    private boolean isProbing;
    private volatile LongConsumer listener = millis -> {};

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

    /** Whether real work has just met slow syncs. Probes alone must not cause more probes. */
    public synchronized boolean isSlowInUse() {
        return typicalMillis().orElse(0L) >= SLOW_MILLIS
                && clockNanos.getAsLong() - lastUseNanos < 2 * OUTDATED_NANOS;
    }

    /** Sets who is told the length of each period with slow syncs. It must not block. */
    public void onSlowPeriod(LongConsumer millis) {
        listener = millis;
    }

    /** Makes a sync in order to measure it, unless there has just been one. */
    public void probe() {
        synchronized (this) {
            if (isProbing || clockNanos.getAsLong() - lastSyncNanos < PERIOD_NANOS / 2) {
                return;
            }
            isProbing = true;
        }
        var _ =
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
        long meanMillis = add(nanos, isUse);
        if (meanMillis >= SLOW_MILLIS) {
            listener.accept(Math.max(meanMillis, TimeUnit.NANOSECONDS.toMillis(PERIOD_NANOS)));
        }
    }

    /** Returns the sample of the period that this sync has ended, or 0 if there is none. */
    private synchronized long add(long nanos, boolean isUse) {
        long now = clockNanos.getAsLong();
        if (isUse) {
            lastUseNanos = now;
        }
        if (isOutdatedAt(now - nanos)) {
            samplesMillis.clear();
            periodSyncNanos = 0;
            periodSyncs = 0;
        }
        lastSyncNanos = now;
        periodSyncNanos += nanos;
        periodSyncs++;
        return now - periodStartNanos < PERIOD_NANOS ? 0 : endPeriod(now);
    }

    private long endPeriod(long nowNanos) {
        long meanMillis = TimeUnit.NANOSECONDS.toMillis(periodSyncNanos / periodSyncs);
        long periodMillis = TimeUnit.NANOSECONDS.toMillis(nowNanos - periodStartNanos);
        long bytes = periodBytes.sumThenReset();
        wasSaturated =
                (bytes - periodCopiedBytes) / periodMillis >= BUSY_BYTES_PER_MILLI
                        && meanMillis >= SATURATED_MILLIS_MIN
                        && periodSyncNanos >= SATURATED_SHARE_MIN * (nowNanos - periodStartNanos);
        periodCopiedBytes = 0;
        boolean isBusy = bytes / periodMillis >= BUSY_BYTES_PER_MILLI;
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
        return isBusy ? 0 : meanMillis;
    }

    private boolean isOutdatedAt(long nanos) {
        return !isProbing && nanos - lastSyncNanos > OUTDATED_NANOS;
    }
}
