package io.walrus.wal.stream;

import io.walrus.wal.health.LogHealth;
import io.walrus.wal.thread.EnginePool;
import io.walrus.wal.thread.EngineRuntime;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * Completes futures on threads of its own, so that callbacks never delay a sync. A stream always
 * has the same thread, which gets one task for each group, and is started with the first. A few
 * futures whose callbacks are quick are completed on the thread that synced, because a change of
 * threads can take as long as a sync.
 */
public final class FutureCompleter {

    private static final int FEW = 4;

    private final EngineRuntime runtime;
    private final List<EnginePool> threads;

    /** Tasks that are not completed yet: a later one must not overtake them. */
    private final AtomicInteger waiting = new AtomicInteger();

    private final LogHealth health;
    private final InFlightLimit inFlight;

    public FutureCompleter(
            LogHealth health, InFlightLimit inFlight, EngineRuntime runtime, int threadCount) {
        this.health = health;
        this.inFlight = inFlight;
        this.runtime = runtime;
        this.threads =
                IntStream.range(0, threadCount)
                        .mapToObj(n -> runtime.callbackPool("acks"))
                        .toList();
    }

    /**
     * As {@link #complete}, on this thread if that is quick. For one thread, which completes all
     * groups.
     */
    public void completeSoon(PendingCommit oldest) {
        if (waiting.get() == 0 && isFewAndQuick(oldest) && !runtime.isOnCallersThread()) {
            completeAll(oldest);
        } else {
            complete(oldest);
        }
    }

    /**
     * Tells a group that is settled, oldest first through {@link PendingCommit#next}; on this
     * thread if there can be no other.
     */
    public void complete(PendingCommit oldest) {
        if (threads.size() == 1) {
            completeOn(threads.get(0), oldest);
            return;
        }
        var first = new PendingCommit[threads.size()];
        var last = new PendingCommit[threads.size()];
        for (PendingCommit at = oldest; at != null; ) {
            PendingCommit following = at.next;
            int lane = Math.floorMod(at.stream.id(), threads.size());
            at.next = null;
            if (last[lane] == null) {
                first[lane] = at;
            } else {
                last[lane].next = at;
            }
            last[lane] = at;
            at = following;
        }
        for (int lane = 0; lane < first.length; lane++) {
            completeOn(threads.get(lane), first[lane]);
        }
    }

    private void completeOn(EnginePool thread, PendingCommit oldest) {
        if (oldest == null) {
            return;
        }
        waiting.incrementAndGet();
        try {
            thread.execute(() -> completeWaiting(oldest));
        } catch (RuntimeException | Error noThread) {
            health.fail(noThread);
            completeWaiting(oldest);
        }
    }

    private static boolean isFewAndQuick(PendingCommit oldest) {
        int count = 0;
        PendingCommit at = oldest;
        while (at != null && at.isQuick && count < FEW) {
            count++;
            at = at.next;
        }
        return at == null;
    }

    private void completeWaiting(PendingCommit oldest) {
        try {
            completeAll(oldest);
        } finally {
            waiting.decrementAndGet();
        }
    }

    private void completeAll(PendingCommit oldest) {
        for (PendingCommit at = oldest; at != null; ) {
            PendingCommit following = at.next;
            at.next = null;
            inFlight.release(at.frameBytes);
            try {
                at.complete();
            } catch (RuntimeException | Error unexpected) {
                health.fail(unexpected);
            }
            at.stream.futureCompleted();
            at = following;
        }
    }

    /** Returns when all futures are completed, or when a callback blocks for too long. */
    public void close() {
        threads.forEach(EnginePool::close);
    }
}
