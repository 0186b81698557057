package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.walrus.client.BlockingWorker.EntryHandler;
import io.walrus.client.common.Contexts;
import io.walrus.protocol.GroupCommand.GiveBack;
import java.time.Duration;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Runs the handlers of one {@link BlockingWorker}. Vert.x's worker pool would limit all workers
 * together to 20 handlers, starve its other users, and warn about a handler that takes a minute.
 *
 * <p>The lock guards {@link #running} and {@link #isInterrupted}.
 */
final class HandlerThreads {

    private static final int IDLE_SECONDS_MAX = 60;

    private final ThreadPoolExecutor pool;
    private final Set<Thread> running = new HashSet<>();
    private boolean isInterrupted;

    HandlerThreads(String name, int count) {
        // Even virtual threads need this limit, because a handler can outlive its transaction.
        pool =
                new ThreadPoolExecutor(
                        count,
                        count,
                        IDLE_SECONDS_MAX,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(count),
                        Thread.ofVirtual().name(name).factory());
        pool.allowCoreThreadTimeOut(true);
    }

    /** Starts a handler with the caller's context, on which the result completes. */
    Future<Void> run(EntryHandler<TakenEntry> handler, TakenEntry entry) {
        Context context = Objects.requireNonNull(Vertx.currentContext());
        Promise<Void> done = Promise.promise();
        try {
            pool.execute(
                    () -> {
                        Future<Void> result =
                                Contexts.callFrom(context, () -> handle(handler, entry));
                        Contexts.post(context, () -> done.handle(result));
                    });
        } catch (RejectedExecutionException stopped) {
            done.fail(GiveBack.UNHANDLED);
        }
        return done.future();
    }

    private Future<Void> handle(EntryHandler<TakenEntry> handler, TakenEntry entry) {
        if (!enter()) {
            return Future.failedFuture(GiveBack.UNHANDLED);
        }
        try {
            handler.handle(entry);
            return Future.succeededFuture();
        } catch (Throwable thrown) {
            return Future.failedFuture(thrown);
        } finally {
            leave();
        }
    }

    private synchronized boolean enter() {
        return !isInterrupted && running.add(Thread.currentThread());
    }

    private synchronized void leave() {
        running.remove(Thread.currentThread());
    }

    synchronized boolean includeCaller() {
        return running.contains(Thread.currentThread());
    }

    /** Interrupts the running handlers, and starts no others. */
    synchronized void interrupt() {
        isInterrupted = true;
        running.forEach(Thread::interrupt);
    }

    /** Ends each thread once its handler has returned. */
    void shutdown() {
        pool.shutdown();
    }

    /** Waits for {@link #shutdown} and for all handlers, and returns false after the timeout. */
    boolean awaitEnd(Duration timeout) throws InterruptedException {
        return pool.awaitTermination(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
    }
}
