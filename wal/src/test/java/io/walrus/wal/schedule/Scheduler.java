package io.walrus.wal.schedule;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The threads and the clock of one run. Only the running thread touches this state, and it passes
 * the state on by writing {@link #running}. Runs share nothing, so several may execute at once.
 */
public final class Scheduler {

    /** Some runs switch threads all the time, and others let a thread fall far behind. */
    private static final int[] STEPS_PER_TURN_MAX = {16, 128, 1_024, 16_384};

    /** On a slow machine, intervals end in the middle of a call. */
    private static final long[] NANOS_PER_STEP = {10, 300, 10_000};

    /** A stall, such as a garbage collection, lets an interval end between any two steps. */
    private static final int[] STEPS_PER_STALL = {100, 1_000, 100_000};

    private static final int STALL_NANOS_MAX = 2_000_000;

    /** If only a later timeout could wake any thread, a wake-up has been lost. */
    private static final long IDLE_NANOS_MAX = TimeUnit.MINUTES.toNanos(1);

    private static final long STEPS_MAX = 100_000_000;
    private static final long FOREVER_NANOS = Long.MAX_VALUE / 2;

    private final SplittableRandom random;
    private final int stepsPerTurnMax;
    private final long nanosPerStep;
    private final int stepsPerStall;
    private final List<ScheduledThread> threads = new ArrayList<>();
    private final CompletableFuture<Void> end = new CompletableFuture<>();
    private volatile @Nullable ScheduledThread running;
    private long nowNanos;
    private long steps;
    private long turnEndStep;
    private long unlocks;

    /**
     * A lambda that is copied to the scheduled classes. It may capture only serializable values,
     * and must return a type of the JDK.
     */
    public interface Work<T> extends Serializable {
        T run();
    }

    private final class ScheduledThread extends Thread {
        final Runnable body;

        /** Includes monitors that a running thread has left since its turn began. */
        final List<Object> monitors = new ArrayList<>();

        BooleanSupplier isReady = () -> true;
        long deadlineNanos;
        boolean hasPermit;
        int classesInitializing;

        ScheduledThread(String role, Runnable body) {
            super(role);
            this.body = body;
            setDaemon(true);
        }

        Scheduler scheduler() {
            return Scheduler.this;
        }

        @Override
        public void run() {
            try {
                awaitTurn(this);
                body.run();
                requireRunning();
                threads.remove(this);
                handTo(pickNext());
            } catch (RuntimeException | Error failed) {
                end.completeExceptionally(failed);
            }
        }
    }

    private Scheduler(long seed) {
        random = new SplittableRandom(seed);
        stepsPerTurnMax = STEPS_PER_TURN_MAX[random.nextInt(STEPS_PER_TURN_MAX.length)];
        nanosPerStep = NANOS_PER_STEP[random.nextInt(NANOS_PER_STEP.length)];
        stepsPerStall = STEPS_PER_STALL[random.nextInt(STEPS_PER_STALL.length)];
    }

    /**
     * Runs work on a new thread, and then ends the threads that it has left behind.
     *
     * @throws AssertionError if any thread throws, or if all of them wait for each other
     */
    public static <T> T run(long seed, Work<T> work) {
        var scheduler = new Scheduler(seed);
        var result = new CompletableFuture<T>();
        scheduler.handTo(
                scheduler.add(
                        "caller",
                        () -> {
                            result.complete(ScheduledClasses.copy(work).run());
                            scheduler.end.complete(null);
                        }));
        try {
            scheduler.end.join();
            return result.join();
        } catch (CompletionException failed) {
            Throwable cause = failed.getCause() == null ? failed : failed.getCause();
            throw new AssertionError(cause.getMessage(), cause);
        } finally {
            scheduler.threads.forEach(LockSupport::unpark);
        }
    }

    /** Returns the scheduler of the calling thread. */
    public static Scheduler current() {
        return self().scheduler();
    }

    private static ScheduledThread self() {
        if (Thread.currentThread() instanceof ScheduledThread thread) {
            return thread;
        }
        throw new IllegalStateException(
                "expected a thread of Scheduler.start, found " + Thread.currentThread());
    }

    public long nanoTime() {
        return nowNanos;
    }

    public int nextInt() {
        return random.nextInt();
    }

    public Thread start(String role, Runnable body) {
        requireRunning();
        return add(role, body);
    }

    private ScheduledThread add(String role, Runnable body) {
        var thread = new ScheduledThread(role, body);
        threads.add(thread);
        thread.start();
        return thread;
    }

    public void join(Thread thread) {
        await(() -> !threads.contains(thread));
    }

    /** Lets other threads run until a condition holds. Any thread may evaluate it. */
    public void await(BooleanSupplier condition) {
        await(condition, FOREVER_NANOS);
    }

    private void await(BooleanSupplier condition, long nanos) {
        step();
        if (!condition.getAsBoolean()) {
            endTurn(condition, nanos);
        }
    }

    /** Advances the clock, and may let other threads run. */
    public void step() {
        requireRunning();
        if (self().classesInitializing == 0) {
            boolean stalls = random.nextInt(stepsPerStall) == 0;
            nowNanos += stalls ? random.nextInt(STALL_NANOS_MAX) : nanosPerStep;
            if (++steps >= turnEndStep) {
                giveWay(0);
            }
        }
    }

    void giveWay(long nanos) {
        nowNanos += nanos;
        endTurn(() -> true, 0);
    }

    /** Only the first run of a JVM initializes a class, so that must not count as steps. */
    void initializing(int change) {
        self().classesInitializing += change;
    }

    /** Returns when the calling thread can enter a monitor without blocking. */
    void awaitMonitor(Object monitor) {
        if (!Thread.holdsLock(monitor)) {
            ScheduledThread self = self();
            await(() -> !isHeldByAnother(monitor, self));
            if (!isAmong(monitor, self.monitors)) {
                self.monitors.add(monitor);
            }
        }
    }

    private boolean isHeldByAnother(Object monitor, ScheduledThread waiter) {
        for (ScheduledThread thread : threads) {
            if (!thread.equals(waiter) && isAmong(monitor, thread.monitors)) {
                return true;
            }
        }
        return false;
    }

    @SuppressWarnings("ReferenceEquality") // A monitor belongs to one object, not to equal ones.
    private static boolean isAmong(Object monitor, List<Object> monitors) {
        for (Object each : monitors) {
            if (each == monitor) {
                return true;
            }
        }
        return false;
    }

    /** Tries again whenever any lock has been released. */
    void acquire(BooleanSupplier tryLock) {
        step();
        while (true) {
            long unlocksBefore = unlocks;
            if (tryLock.getAsBoolean()) {
                return;
            }
            await(() -> unlocks != unlocksBefore);
        }
    }

    void unlocked() {
        unlocks++;
        step();
    }

    void park(long nanos) {
        ScheduledThread self = self();
        await(() -> self.hasPermit, Math.min(nanos, FOREVER_NANOS));
        self.hasPermit = false;
    }

    void unpark(Thread thread) {
        ((ScheduledThread) thread).hasPermit = true;
        step();
    }

    private void endTurn(BooleanSupplier isReady, long nanos) {
        requireRunning();
        ScheduledThread self = self();
        self.monitors.removeIf(monitor -> !Thread.holdsLock(monitor));
        self.isReady = isReady;
        self.deadlineNanos = nowNanos + nanos;
        ScheduledThread next = pickNext();
        if (!next.equals(self)) {
            handTo(next);
            awaitTurn(self);
        }
    }

    /** Picks a thread that can run. If there is none, the clock jumps to the first timeout. */
    private ScheduledThread pickNext() {
        if (steps > STEPS_MAX) {
            throw stuck("the threads have not finished after " + STEPS_MAX + " steps");
        }
        List<ScheduledThread> ready = new ArrayList<>();
        long firstDeadlineNanos = Long.MAX_VALUE;
        for (ScheduledThread thread : threads) {
            if (thread.deadlineNanos <= nowNanos || thread.isReady.getAsBoolean()) {
                ready.add(thread);
            }
            firstDeadlineNanos = Math.min(firstDeadlineNanos, thread.deadlineNanos);
        }
        if (ready.isEmpty()) {
            if (firstDeadlineNanos - nowNanos > IDLE_NANOS_MAX) {
                throw stuck("deadlock: every thread is waiting");
            }
            nowNanos = firstDeadlineNanos;
            return pickNext();
        }
        turnEndStep = steps + 1 + random.nextInt(stepsPerTurnMax);
        return ready.get(random.nextInt(ready.size()));
    }

    /** Ends the run at once, because the engine would catch the error and only fail its log. */
    private AssertionError stuck(String why) {
        var report = new StringBuilder(why);
        for (Thread thread : threads) {
            report.append('\n').append(thread.getName());
            for (StackTraceElement frame : thread.getStackTrace()) {
                report.append("\n\tat ").append(frame);
            }
        }
        var error = new AssertionError(report.toString());
        end.completeExceptionally(error);
        return error;
    }

    private void handTo(ScheduledThread next) {
        running = next;
        LockSupport.unpark(next);
    }

    private void awaitTurn(ScheduledThread self) {
        while (!self.equals(running)) {
            requireRunning();
            LockSupport.park(this);
        }
    }

    private void requireRunning() {
        if (end.isDone()) {
            throw new AssertionError("the run is over");
        }
    }
}
