package io.walrus.node.storage;

import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.vertx.core.WorkerExecutor;
import io.walrus.node.task.OutOfMemory;
import io.walrus.wal.Wal;
import java.util.concurrent.RejectedExecutionException;

/**
 * Opens and closes the segment store on a worker thread and lends it a worker pool.
 *
 * <p>Deploy it with the worker threading model, one instance. Closing drains all writes before
 * Vert.x may interrupt a worker.
 */
public final class StorageVerticle extends VerticleBase {

    private final SegmentStore store;
    private final String poolName;
    private final int workers;
    private final int openFilesMax;
    private WorkerExecutor pool;

    public StorageVerticle(SegmentStore store, String poolName, int workers, int openFilesMax) {
        this.openFilesMax = openFilesMax;
        this.store = store;
        this.poolName = poolName;
        this.workers = workers;
    }

    @Override
    public Future<?> start() {
        pool = vertx.createSharedWorkerExecutor(poolName, workers);
        try {
            store.open(
                    work -> execute(pool, work),
                    options -> Wal.open(options.openFilesMax(openFilesMax)));
        } catch (RuntimeException refused) {
            pool.close();
            return Future.failedFuture(refused);
        }
        return Future.succeededFuture();
    }

    /** Like any executor, this throws a {@link RejectedExecutionException} once it is closed. */
    static void execute(WorkerExecutor pool, Runnable work) {
        try {
            // A listener on the future would wake the caller's event loop after every task.
            pool.executeBlocking(
                    () -> {
                        try {
                            work.run();
                        } catch (RuntimeException | Error thrown) {
                            OutOfMemory.check(thrown);
                            throw thrown;
                        }
                        return null;
                    },
                    false);
        } catch (IllegalStateException closed) {
            throw new RejectedExecutionException("the storage workers have stopped", closed);
        }
    }

    @Override
    public Future<?> stop() {
        store.close();
        return pool.close();
    }
}
