package io.walrus.wal.thread;

import java.security.SecureRandom;
import java.time.Clock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** The runtime of a real log, in which every loop and every pool has its own daemon threads. */
public final class ThreadedRuntime implements EngineRuntime {

    private static final int PROCESSORS_PER_CALLBACK_THREAD = 4;

    private final SecureRandom random = new SecureRandom();
    private final LongSupplier nanoClock;
    private final int processors;

    public ThreadedRuntime() {
        this(System::nanoTime);
    }

    public ThreadedRuntime(LongSupplier nanoClock) {
        this(nanoClock, Runtime.getRuntime().availableProcessors());
    }

    public ThreadedRuntime(LongSupplier nanoClock, int processors) {
        this.processors = processors;
        this.nanoClock = nanoClock;
    }

    @Override
    public long nanoTime() {
        return nanoClock.getAsLong();
    }

    @Override
    public boolean isSystemClock(Clock clock) {
        return Clock.systemUTC().getClass().isInstance(clock);
    }

    @Override
    public int nextSalt() {
        return random.nextInt();
    }

    @Override
    public <T> T call(String role, Supplier<T> work) {
        return EngineThreads.call(role, work);
    }

    @Override
    public EnginePool pool(String role, int threads) {
        return new EngineExecutor(role, threads);
    }

    @Override
    public int callbackThreadsMax() {
        return Math.max(1, processors / PROCESSORS_PER_CALLBACK_THREAD);
    }

    @Override
    public EngineLoop loop(String role, EngineLoop.Body body) {
        Thread thread = EngineThreads.named(role).newThread(body::run);
        return new EngineLoop() {
            @Override
            public void start() {
                thread.start();
            }

            @Override
            public void join() {
                EngineThreads.join(thread);
            }
        };
    }
}
