package io.walrus.node.storage.engine;

import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Ticker;
import io.walrus.wal.WalException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether this node can write. It probes the log twice a second while the node writes or
 * has a {@link WriteFault}, and otherwise only on request.
 *
 * <p>The disk hangs if a probe stays unanswered for {@link #HANG_TICKS} ticks in which the log
 * completes no sync or deletion either. A slow disk still completes some, and gets a little longer.
 * Ticks are counted instead of time, because a paused or starved process misses its ticks too.
 *
 * <p>Any thread may call, and nothing blocks. The lock guards the fields that are not volatile, and
 * is never held during a call to the log or a listener.
 */
public final class DiskWatch {

    static final long TICK_MILLIS = 500;
    static final int HANG_TICKS = 10;

    /** The log does not report the few syncs in a row with which it prepares a file. */
    private static final int UNREPORTED_SYNCS_MAX = 3;

    /** A longer sync was a stall, which says little about the next one. */
    private static final long SYNC_MILLIS_MAX = 2_000;

    /** The log refuses appends with about this much left, because it keeps a reserve. */
    static final long FULL_BELOW_BYTES = 8 << 20;

    private final LongFunction<CompletionStage<Long>> log;
    private final BooleanSupplier isOutOfFiles;
    private final Ticker ticker;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private final AtomicBoolean hasWritten = new AtomicBoolean();
    private volatile boolean wasRefused;
    private volatile boolean hasProgressed;
    private volatile boolean hasFailed;
    private volatile boolean waitsForFiles;
    private volatile long lastSyncMillis;
    private volatile Optional<WriteFault> fault = Optional.empty();
    private volatile long freeBytes = Long.MAX_VALUE;

    /** What the last answered probe found. */
    private Optional<WriteFault> found = Optional.empty();

    private @Nullable CompletableFuture<Void> probe;
    private int silentTicks;

    /** Whether the last probe failed. */
    private boolean isConfirming;

    /**
     * @param log runs {@link io.walrus.wal.Wal#probe}
     * @param isOutOfFiles whether the process has no file descriptor left at the moment
     */
    public DiskWatch(
            Scheduler scheduler,
            LongFunction<CompletionStage<Long>> log,
            BooleanSupplier isOutOfFiles) {
        this.log = log;
        this.isOutOfFiles = isOutOfFiles;
        this.ticker = Ticker.started(scheduler, TICK_MILLIS, this::tick);
    }

    public Optional<WriteFault> fault() {
        return fault;
    }

    /**
     * Whether the log hangs because it waits for a file descriptor, and not for the disk. The fault
     * is the same, because all nodes must react in the same way, including those of older releases.
     */
    public boolean waitsForFiles() {
        return waitsForFiles && fault.equals(Optional.of(WriteFault.DISK_HANGS));
    }

    /** Like {@link WriteFault#reason}, but also tells a lack of file descriptors from the disk. */
    public String reasonFor(WriteFault current) {
        return waitsForFiles()
                ? "it has run out of file descriptors (restart it with a higher 'ulimit -n')"
                : current.reason();
    }

    /** Whether the last probe found enough free space that a few writes do not fill it again. */
    public boolean hasRoomToSpare() {
        return hasRoomFor(0);
    }

    /** Whether that would still be true after writing this many bytes. */
    public boolean hasRoomFor(long bytes) {
        return freeBytes - bytes >= 2 * FULL_BELOW_BYTES;
    }

    /** Whether any probe has measured the free space. */
    public boolean hasProbed() {
        return freeBytes != Long.MAX_VALUE;
    }

    /** Adds a listener that runs after the fault has changed, on any thread. It must not block. */
    public void onChange(Runnable listener) {
        listeners.add(listener);
    }

    /** Probes now, or joins the probe in flight. It does not complete while the disk hangs. */
    public CompletionStage<Void> check() {
        var mine = new CompletableFuture<Void>();
        synchronized (this) {
            if (probe != null) {
                return probe;
            }
            probe = mine;
        }
        ticker.request();
        var _ =
                CompletableFuture.completedStage(bytesToWrite())
                        .thenCompose(log::apply)
                        .whenComplete(
                                (free, failure) -> {
                                    answered(free, failure);
                                    mine.complete(null);
                                });
        return mine;
    }

    /**
     * A refusal can have a cause that the free space does not show. An idle node writes nothing.
     */
    private long bytesToWrite() {
        boolean isActive = hasWritten.getAndSet(false);
        boolean isSuspect = wasRefused;
        wasRefused = false;
        return isSuspect ? FULL_BELOW_BYTES / 2 : isActive ? 1 : 0;
    }

    private void answered(@Nullable Long free, @Nullable Throwable failure) {
        if (free != null) {
            freeBytes = free;
        }
        Optional<WriteFault> result = faultOf(failure);
        synchronized (this) {
            // One refused write may be a passing error, so a second probe has to confirm it.
            boolean isConfirmed = failure == null || isConfirming;
            isConfirming = failure != null;
            wasRefused |= failure != null;
            found = isConfirmed ? result : found;
            probe = null;
            silentTicks = 0;
        }
        ticker.request();
        publish();
    }

    private Optional<WriteFault> faultOf(@Nullable Throwable failure) {
        if (failure != null && !StorageFailures.is(WalException.Kind.FULL, failure)) {
            return Optional.of(WriteFault.LOG_FAILED);
        }
        return failure != null || freeBytes < FULL_BELOW_BYTES
                ? Optional.of(WriteFault.DISK_FULL)
                : Optional.empty();
    }

    private boolean tick() {
        if (hasFailed) {
            return false;
        }
        boolean isWaiting;
        synchronized (this) {
            isWaiting = probe != null;
            silentTicks = isWaiting && !hasProgressed ? Math.min(hangTicks(), silentTicks + 1) : 0;
            hasProgressed = false;
            waitsForFiles = silentTicks >= hangTicks() && isOutOfFiles.getAsBoolean();
        }
        publish();
        if (!isWaiting && (hasWritten.get() || wasRefused || fault.isPresent())) {
            var _ = check();
        }
        return isWaiting;
    }

    private int hangTicks() {
        return HANG_TICKS + (int) (UNREPORTED_SYNCS_MAX * lastSyncMillis / TICK_MILLIS);
    }

    private void publish() {
        synchronized (this) {
            Optional<WriteFault> now =
                    hasFailed
                            ? Optional.of(WriteFault.LOG_FAILED)
                            : silentTicks >= hangTicks()
                                    ? Optional.of(WriteFault.DISK_HANGS)
                                    : found;
            if (now.equals(fault)) {
                return;
            }
            fault = now;
        }
        listeners.forEach(Runnable::run);
    }

    /** A write is about to start. This is cheap enough for every append. */
    public void writing() {
        if (!hasWritten.get()) {
            hasWritten.set(true);
            ticker.request();
        }
    }

    /** Returns how long the latest sync took, up to two seconds, for waits that include syncs. */
    public long lastSyncMillis() {
        return lastSyncMillis;
    }

    public void synced(long nanos) {
        lastSyncMillis = Math.min(SYNC_MILLIS_MAX, TimeUnit.NANOSECONDS.toMillis(nanos));
        progressed();
    }

    /** The disk has completed a sync or a deletion. */
    void progressed() {
        hasProgressed = true;
    }

    /** The disk has refused a write. */
    void refused() {
        wasRefused = true;
        ticker.request();
    }

    /** The log has stopped until it is reopened. */
    void failed() {
        hasFailed = true;
        publish();
    }

    public void stop() {
        ticker.stop();
    }
}
