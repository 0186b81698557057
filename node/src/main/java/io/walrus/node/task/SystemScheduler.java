package io.walrus.node.task;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The system's clocks, and timers on one thread that belongs to the node. The thread exists only
 * while timers are pending.
 *
 * <p>Vert.x timers are not used because Vert.x cancels them before it stops the verticles, and the
 * storage needs timers until its last write has an outcome.
 */
public final class SystemScheduler implements Scheduler, AutoCloseable {

    private static final System.Logger LOG = System.getLogger(SystemScheduler.class.getName());
    private static final long IDLE_SECONDS = 1;

    private final ScheduledThreadPoolExecutor timers;

    public SystemScheduler(String threadName) {
        timers =
                new ScheduledThreadPoolExecutor(
                        1,
                        work -> {
                            var thread = new Thread(work, threadName);
                            thread.setDaemon(true);
                            return thread;
                        },
                        new ThreadPoolExecutor.DiscardPolicy());
        timers.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
        timers.allowCoreThreadTimeOut(true);
        timers.setRemoveOnCancelPolicy(true);
    }

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public long currentTimeMillis() {
        return System.currentTimeMillis();
    }

    @Override
    public void schedule(long delayMillis, Runnable work) {
        scheduleTimeout(delayMillis, work);
    }

    @Override
    public Runnable scheduleTimeout(long delayMillis, Runnable work) {
        ScheduledFuture<?> timer =
                timers.schedule(() -> run(work), delayMillis, TimeUnit.MILLISECONDS);
        return () -> timer.cancel(false);
    }

    /** A closed scheduler cannot measure time, so an unfinished stage is late at once. */
    @Override
    public <T> CompletionStage<T> within(
            long millisMax, CompletionStage<T> outcome, Supplier<Throwable> late) {
        CompletableFuture<T> first =
                Scheduler.super.within(millisMax, outcome, late).toCompletableFuture();
        if (timers.isShutdown() && !first.isDone()) {
            first.completeExceptionally(late.get());
        }
        return first;
    }

    private static void run(Runnable work) {
        try {
            work.run();
        } catch (RejectedExecutionException stopped) {
            // The timers outlive the event loops and workers of a node that stops.
            LOG.log(System.Logger.Level.DEBUG, "a timer task found its executor stopped", stopped);
        } catch (RuntimeException | Error thrown) {
            OutOfMemory.check(thrown);
            LOG.log(System.Logger.Level.ERROR, "a timer task failed", thrown);
        }
    }

    /** Discards the pending timers and all later ones. */
    @Override
    public void close() {
        timers.shutdownNow();
    }
}
