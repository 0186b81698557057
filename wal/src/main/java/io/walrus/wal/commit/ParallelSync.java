package io.walrus.wal.commit;

import io.walrus.wal.thread.EnginePool;
import io.walrus.wal.thread.EngineRuntime;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Syncs many files on a few threads, because a file system merges concurrent syncs into one commit
 * of its own journal. The threads are started with the first use.
 */
final class ParallelSync implements Closeable {

    /** Beside the caller. More gain little, and take the disk from the committer. */
    private static final int THREADS = 3;

    /** With thousands of files the journal would be full before so few threads are done. */
    private static final int TASKS_PER_THREAD = 300;

    private static final int THREADS_MAX = 31;

    private final EnginePool threads;

    /** A pool of its own, because a pool starts a thread for each task until it is full. */
    private final EnginePool moreThreads;

    ParallelSync(EngineRuntime runtime) {
        this.threads = runtime.pool("forcer", THREADS);
        this.moreThreads = runtime.pool("forcer", THREADS_MAX - THREADS);
    }

    /**
     * Runs all tasks and returns when they are done; after a failure no new task is started.
     *
     * @throws IOException the first failure, when everything that was begun has ended
     */
    void all(List<Syncer.Force> works) throws IOException {
        all(works, Math.max(THREADS, works.size() / TASKS_PER_THREAD));
    }

    /** Likewise, with a thread for each task if there are enough, because appends are waiting. */
    void allAtOnce(List<Syncer.Force> works) throws IOException {
        all(works, works.size() - 1);
    }

    private void all(List<Syncer.Force> works, int helpers) throws IOException {
        var taken = new AtomicInteger();
        var failure = new AtomicReference<Throwable>();
        Runnable lane =
                () -> {
                    int at = taken.getAndIncrement();
                    while (at < works.size() && failure.get() == null) {
                        run(works.get(at), failure);
                        at = taken.getAndIncrement();
                    }
                };
        List<CompletableFuture<Void>> others = new ArrayList<>();
        int lanes = Math.min(THREADS_MAX, helpers);
        for (int n = 0; n < lanes; n++) {
            others.add(CompletableFuture.runAsync(lane, poolOf(n)));
        }
        lane.run();
        for (int n = 0; n < lanes; n++) {
            poolOf(n).await(others.get(n));
        }
        rethrow(failure.get());
    }

    private EnginePool poolOf(int lane) {
        return lane < THREADS ? threads : moreThreads;
    }

    private static void run(Syncer.Force work, AtomicReference<Throwable> failure) {
        try {
            work.run();
        } catch (IOException | RuntimeException | Error failed) {
            failure.compareAndSet(null, failed);
        }
    }

    private static void rethrow(Throwable failed) throws IOException {
        if (failed instanceof IOException io) {
            throw io;
        }
        if (failed instanceof RuntimeException unexpected) {
            throw unexpected;
        }
        if (failed instanceof Error error) {
            throw error;
        }
    }

    @Override
    public void close() {
        threads.close();
        moreThreads.close();
    }
}
