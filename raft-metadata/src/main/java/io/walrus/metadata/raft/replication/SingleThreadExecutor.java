package io.walrus.metadata.raft.replication;

import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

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

    public void later(long delayMillis, Runnable task) {
        try {
            thread.schedule(guarded(task), delayMillis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            LOG.log(System.Logger.Level.DEBUG, "Dropped a timer, because this member is stopped");
        }
    }

    /** Runs the tasks in order, with one wake-up for all of them. */
    public void every(long periodMillis, Runnable... tasks) {
        List<Runnable> all = Stream.of(tasks).map(SingleThreadExecutor::guarded).toList();
        thread.scheduleWithFixedDelay(
                () -> all.forEach(Runnable::run),
                periodMillis,
                periodMillis,
                TimeUnit.MILLISECONDS);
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
