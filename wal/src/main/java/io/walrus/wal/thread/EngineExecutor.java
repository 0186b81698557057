package io.walrus.wal.thread;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * A fixed pool of engine threads for one role; a thread starts when a task needs it and ends when
 * it is idle.
 */
final class EngineExecutor implements EnginePool {

    private static final long TASKS_MILLIS_MAX = 30_000;

    private static final long IDLE_SECONDS = 10;

    private final ThreadPoolExecutor tasks;
    private final List<Thread> started = new CopyOnWriteArrayList<>();

    EngineExecutor(String role, int threads) {
        tasks =
                new ThreadPoolExecutor(
                        threads,
                        threads,
                        IDLE_SECONDS,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(),
                        work -> {
                            Thread thread = EngineThreads.named(role).newThread(work);
                            started.removeIf(old -> old.getState() == Thread.State.TERMINATED);
                            started.add(thread);
                            return thread;
                        });
        tasks.allowCoreThreadTimeOut(true);
    }

    @Override
    public void execute(Runnable task) {
        tasks.execute(task);
    }

    /**
     * Returns when everything was done and the threads have ended, or after half a minute of
     * somebody else's code in it. Called by that code itself, it does not wait.
     */
    @Override
    public void close() {
        tasks.shutdown();
        if (started.contains(Thread.currentThread())) {
            return;
        }
        boolean interrupted = false;
        boolean over = false;
        while (!over) {
            try {
                if (tasks.awaitTermination(TASKS_MILLIS_MAX, TimeUnit.MILLISECONDS)) {
                    for (Thread thread : started) {
                        thread.join();
                    }
                }
                over = true;
            } catch (InterruptedException again) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
