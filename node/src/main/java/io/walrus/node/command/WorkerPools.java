package io.walrus.node.command;

import io.vertx.core.spi.ExecutorServiceFactory;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedTransferQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Creates Vert.x worker pools that start a thread only if all others are busy, and shrink to one
 * thread when idle. The default pools start a thread for each task until they are full, and keep
 * them all.
 */
final class WorkerPools implements ExecutorServiceFactory {

    private static final long IDLE_SECONDS = 3;

    @Override
    public ExecutorService createExecutor(
            ThreadFactory threads, Integer concurrency, Integer maxConcurrency) {
        var tasks = new Tasks();
        return new ThreadPoolExecutor(
                1,
                maxConcurrency,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                tasks,
                threads,
                (task, pool) -> {
                    if (pool.isShutdown()) {
                        throw new RejectedExecutionException("the worker pool is closed");
                    }
                    tasks.put(task);
                });
    }

    /** Refuses a task unless a thread is waiting, which makes the pool grow up to its limit. */
    private static final class Tasks extends LinkedTransferQueue<Runnable> {
        private static final long serialVersionUID = 1;

        @Override
        public boolean offer(Runnable task) {
            return tryTransfer(task);
        }
    }
}
