package io.walrus.wal.commit;

import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import io.walrus.wal.health.LogHealth;
import io.walrus.wal.stream.AckPolicy;
import io.walrus.wal.stream.FutureCompleter;
import io.walrus.wal.stream.PendingCommit;
import io.walrus.wal.stream.Stream;
import io.walrus.wal.thread.EngineLoop;
import io.walrus.wal.thread.EngineRuntime;
import java.io.IOException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * The thread for every sync outside of a group commit: the interval of {@code every()}, syncs for
 * {@code window()} and {@link Wal#sync}, seals, deletions and checkpoints.
 */
public final class Flusher implements AckPolicy, EngineLoop.Body {

    private static final long NAP_NANOS = 1_000_000_000L;

    private final CommitQueue queue = new CommitQueue();
    private final Queue<Task> tasks = new ConcurrentLinkedQueue<>();
    private final LogHealth health;
    private final Syncer syncer;
    private final CommitCompletion completion;
    private final FsyncPolicy policy;
    private final EngineRuntime runtime;
    private final EngineLoop loop;
    private volatile Work maintenance;
    private long lastMaintenanceNanos;
    private volatile long lastSyncNanos;
    private volatile boolean closing;

    /** The thread sleeps with nothing to sync, so the next write must wake it. */
    private volatile boolean isIdle;

    /** Work for this thread; its exceptions go to the caller. */
    public interface Work {
        void run() throws IOException;
    }

    private static final class Task {
        final Work work;
        final PendingCommit done;
        Throwable thrown;

        Task(Work work, PendingCommit done) {
            this.work = work;
            this.done = done;
        }
    }

    public Flusher(
            LogHealth health,
            Syncer syncer,
            FutureCompleter completer,
            FsyncPolicy policy,
            EngineRuntime runtime) {
        this.health = health;
        this.syncer = syncer;
        this.completion = new CommitCompletion(health, completer::complete);
        this.policy = policy;
        this.runtime = runtime;
        this.lastSyncNanos = runtime.nanoTime();
        this.loop = runtime.loop("flusher", this);
    }

    public void start() {
        loop.start();
    }

    /** Runs work about once a second. */
    public void everySecond(Work work) {
        maintenance = work;
        queue.wake();
        loop.reschedule();
    }

    /** Reports a write that the next interval of {@code every()} has to sync. */
    public void written() {
        if (isIdle) {
            isIdle = false;
            queue.wake();
        }
        loop.reschedule();
    }

    /**
     * Under {@code window()}, the first append after the window waits for a sync, and so do those
     * behind it.
     */
    @Override
    public boolean isImmediate(Stream stream, long firstOffset) {
        written();
        return !(policy instanceof FsyncPolicy.Window window)
                || stream.visibleEnd() == firstOffset
                        && runtime.nanoTime() - lastSyncNanos < window.window().toNanos();
    }

    @Override
    public void submit(PendingCommit pending) {
        queue.put(pending);
        loop.reschedule();
    }

    @Override
    public void await(PendingCommit pending) {
        loop.beforeWait();
        pending.await();
    }

    /**
     * Runs work on this thread and waits for it. Work that leaves the disk in an unknown state must
     * fail the log itself.
     */
    public void call(Work work) {
        var task = new Task(work, PendingCommit.sync(null));
        tasks.add(task);
        queue.wake();
        await(task.done);
        if (task.thrown != null) {
            health.reported();
        }
        if (task.thrown instanceof WalException refused) {
            throw refused;
        }
        if (task.thrown != null) {
            throw new WalException(
                    WalException.Kind.IO, "a disk operation failed: " + task.thrown, task.thrown);
        }
    }

    /** Like {@link #call}, for work that removes files and must not overlap with any sync. */
    public void callExclusively(Syncer.Force work) {
        call(() -> syncer.exclusively(work));
    }

    /** Queues work for this thread without waiting for it. */
    public void soon(Work work) {
        tasks.add(new Task(work, null));
        queue.wake();
        loop.reschedule();
    }

    /** Syncs everything written before; a failure fails the log. */
    public void syncAll() throws IOException {
        health.requireHealthyToSync();
        lastSyncNanos = runtime.nanoTime();
        try {
            syncer.syncAll();
        } catch (IOException | RuntimeException | Error cause) {
            throw health.fail(cause);
        }
    }

    @Override
    public void run() {
        while (true) {
            boolean last = closing;
            if (!turn()) {
                if (last) {
                    return;
                }
                if (tasks.isEmpty() && !closing) {
                    sleep();
                }
            }
        }
    }

    @Override
    public boolean turn() {
        try {
            return runDueWork();
        } catch (RuntimeException | Error unexpected) {
            // The loop continues: later callers must get the failure.
            health.fail(unexpected);
            return true;
        }
    }

    private boolean runDueWork() {
        boolean hadTasks = !tasks.isEmpty();
        runTasks();
        runMaintenance();
        PendingCommit oldest = queue.takeAll();
        if (oldest != null) {
            syncAndSettle(oldest);
        } else if (isTickDue()) {
            tick();
        } else {
            return hadTasks;
        }
        return true;
    }

    /** Intervals in which there is nothing to sync are skipped. */
    @Override
    public long nanosUntilDue() {
        if (!tasks.isEmpty() || queue.depth() > 0) {
            return 0;
        }
        if (closing || health.isFailed()) {
            return EngineLoop.NEVER;
        }
        long now = runtime.nanoTime();
        long nanos = EngineLoop.NEVER;
        if (policy instanceof FsyncPolicy.Every every && !syncer.isClean()) {
            long interval = every.interval().toNanos();
            nanos = interval - Math.floorMod(now - lastSyncNanos, interval);
        }
        if (maintenance != null) {
            nanos = Math.min(nanos, Math.max(1, NAP_NANOS - (now - lastMaintenanceNanos)));
        }
        return nanos;
    }

    private void runTasks() {
        for (Task task = tasks.poll(); task != null; task = tasks.poll()) {
            try {
                task.work.run();
            } catch (IOException | WalException thrown) {
                task.thrown = thrown;
            } catch (RuntimeException | Error unexpected) {
                task.thrown = health.fail(unexpected);
            }
            if (task.done != null) {
                task.done.settle(null);
            } else if (task.thrown != null) {
                health.fail(task.thrown);
            }
        }
    }

    private void runMaintenance() {
        Work due = maintenance;
        long now = runtime.nanoTime();
        if (due == null || closing || now - lastMaintenanceNanos < NAP_NANOS || health.isFailed()) {
            return;
        }
        lastMaintenanceNanos = now;
        try {
            due.run();
        } catch (IOException | WalException refused) {
            // Tried again at the next run.
        } catch (RuntimeException | Error unexpected) {
            health.fail(unexpected);
        }
    }

    private boolean isTickDue() {
        return policy instanceof FsyncPolicy.Every every
                && !health.isFailed()
                && runtime.nanoTime() - lastSyncNanos >= every.interval().toNanos();
    }

    /** Sleeps without a timeout if there is neither anything to sync nor any retention. */
    private void sleep() {
        long nanos = maintenance == null ? EngineLoop.NEVER : NAP_NANOS;
        if (!(policy instanceof FsyncPolicy.Every every) || health.isFailed()) {
            queue.sleep(nanos);
            return;
        }
        long interval = every.interval().toNanos();
        // Set before the check, so that a concurrent write is either seen or wakes this thread.
        isIdle = true;
        if (syncer.isClean()) {
            queue.sleep(nanos);
            long now = runtime.nanoTime();
            lastSyncNanos = now - Math.floorMod(now - lastSyncNanos, interval);
            isIdle = false;
        } else {
            isIdle = false;
            queue.sleep(Math.max(1, interval - (runtime.nanoTime() - lastSyncNanos)));
        }
    }

    private void tick() {
        lastSyncNanos = runtime.nanoTime();
        try {
            if (!syncer.isClean()) {
                syncAll();
            }
        } catch (IOException | WalException failed) {
            // The log is failed now; every append reports it.
            lastSyncNanos = runtime.nanoTime();
        }
    }

    private void syncAndSettle(PendingCommit oldest) {
        WalException failed = null;
        try {
            syncAll();
        } catch (IOException | WalException cause) {
            failed = health.fail(cause);
        }
        completion.settle(oldest, failed, Flusher::show);
    }

    private static void show(PendingCommit durable) {
        durable.stream.locked(
                () -> durable.stream.acked(durable.endOffset, durable.count, durable.payloadBytes));
    }

    /** Returns when all queued work is done; nothing may be queued afterwards. */
    public void close() {
        closing = true;
        queue.wake();
        loop.join();
    }
}
