package io.walrus.metadata.raft.replication;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** One thread that runs tasks in order, and timers. What a task throws is logged. */
public final class SingleThreadExecutor implements Executor {
    private static final System.Logger LOG = System.getLogger(SingleThreadExecutor.class.getName());

    private final ScheduledThreadPoolExecutor thread;

    SingleThreadExecutor(String name) {
        thread = new ScheduledThreadPoolExecutor(1, named(name));
        thread.setRemoveOnCancelPolicy(true);
        thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    /** Runs the task; dropped after the end. */
    @Override
    public void execute(Runnable task) {
        offer(task);
    }

    /** Runs the task; false, and never, after the end. */
    public boolean offer(Runnable task) {
        try {
            thread.execute(guarded(task));
            return true;
        } catch (RejectedExecutionException e) {
            LOG.log(System.Logger.Level.DEBUG, "Dropped a task, because this member is stopped");
            return false;
        }
    }

    /** Runs the task after the delay, unless the returned timer is cancelled first. */
    public Future<?> cancellable(long delayMillis, Runnable task) {
        try {
            return thread.schedule(guarded(task), delayMillis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.log(System.Logger.Level.DEBUG, "Dropped a timer, because this member is stopped");
            return CompletableFuture.completedFuture(null);
        }
    }

    public void later(long delayMillis, Runnable task) {
        var unused = cancellable(delayMillis, task);
    }

    /**
     * Runs the tasks in order whenever the wall clock reaches a multiple of the period. Members
     * with synchronized clocks therefore send their heartbeats together, and the leader confirms
     * them in one round. No wait exceeds the period, whatever the wall clock does.
     */
    public void every(long periodMillis, Runnable... tasks) {
        later(
                periodMillis - Math.floorMod(System.currentTimeMillis(), periodMillis),
                () -> {
                    for (Runnable task : tasks) {
                        guarded(task).run();
                    }
                    every(periodMillis, tasks);
                });
    }

    public ScheduledThreadPoolExecutor timer() {
        return thread;
    }

    /** Ends it; whether its thread was gone in time. Not to be called on that thread. */
    boolean close() throws InterruptedException {
        thread.shutdown();
        return thread.awaitTermination(10, TimeUnit.SECONDS);
    }

    private static Runnable guarded(Runnable task) {
        return () -> {
            try {
                task.run();
            } catch (RuntimeException e) {
                LOG.log(System.Logger.Level.ERROR, "A task of the metadata member failed", e);
            }
        };
    }

    static ThreadFactory named(String prefix) {
        AtomicInteger count = new AtomicInteger();
        return task -> {
            Thread thread = new Thread(task, prefix + "-" + count.incrementAndGet());
            thread.setDaemon(true);
            return thread;
        };
    }
}
