package io.walrus.wal.proof;

import io.walrus.wal.schedule.Scheduler;
import io.walrus.wal.thread.EngineLoop;
import io.walrus.wal.thread.EnginePool;
import io.walrus.wal.thread.EngineRuntime;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Gives a log the same threads as a real one has, but those of the current {@link Scheduler}. */
public final class ScheduledRuntime implements EngineRuntime {

    private final Scheduler scheduler = Scheduler.current();
    private final LongSupplier diskNanos;

    /**
     * @param diskNanos the time that the disk has taken, although it answers at once
     */
    public ScheduledRuntime(LongSupplier diskNanos) {
        this.diskNanos = diskNanos;
    }

    @Override
    public long nanoTime() {
        return scheduler.nanoTime() + diskNanos.getAsLong();
    }

    @Override
    public int nextSalt() {
        return scheduler.nextInt();
    }

    @Override
    public <T> T call(String role, Supplier<T> work) {
        return work.get();
    }

    @Override
    public EnginePool pool(String role, int threads) {
        return new Pool(role, threads);
    }

    @Override
    public EngineLoop loop(String role, EngineLoop.Body body) {
        var thread = new Pool(role, 1);
        return new EngineLoop() {
            @Override
            public void start() {
                thread.execute(body::run);
            }

            @Override
            public void join() {
                thread.close();
            }
        };
    }

    private final class Pool implements EnginePool {

        private final String role;
        private final int threadsMax;
        private final Deque<Runnable> queued = new ArrayDeque<>();
        private final List<Thread> threads = new ArrayList<>();
        private boolean isClosed;

        Pool(String role, int threadsMax) {
            this.role = role;
            this.threadsMax = threadsMax;
        }

        @Override
        public void execute(Runnable task) {
            if (isClosed) {
                throw new RejectedExecutionException("the pool of the " + role + " is closed");
            }
            queued.add(task);
            if (threads.size() < threadsMax) {
                threads.add(scheduler.start(role, this::work));
            }
            scheduler.step();
        }

        private void work() {
            while (true) {
                scheduler.await(() -> isClosed || !queued.isEmpty());
                if (queued.isEmpty()) {
                    return;
                }
                queued.remove().run();
            }
        }

        @Override
        public void close() {
            isClosed = true;
            if (!threads.contains(Thread.currentThread())) {
                threads.forEach(scheduler::join);
            }
        }
    }
}
