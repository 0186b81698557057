package io.walrus.it.simulation;

import io.walrus.node.task.Scheduler;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Executor;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;

/**
 * One run of a node's process: its clocks, and tasks that wait while it is paused and die with it.
 */
final class NodeProcess implements Scheduler {

    static final long START_MILLIS = 1_800_000_000_000L;
    private static final long HANDOFF_NANOS = 30_000;

    final int id;

    /** Requests use it, and timers and all other messages wait for it. */
    final Capacity processor;

    private final Timeline time;
    private final LongSupplier clockErrorMillis;
    private final long originNanos;
    private final Deque<Runnable> held = new ArrayDeque<>();
    private boolean isAlive = true;
    private boolean isPaused;
    private long lateMillis;

    NodeProcess(int id, Timeline time, LongSupplier clockErrorMillis) {
        this.id = id;
        this.time = time;
        this.processor = new Capacity(time);
        this.clockErrorMillis = clockErrorMillis;
        this.originNanos = time.random().nextLong();
    }

    @Override
    public long nanoTime() {
        return originNanos + time.nanos();
    }

    @Override
    public long currentTimeMillis() {
        return time.wallMillis() + clockErrorMillis.getAsLong();
    }

    @Override
    public void schedule(long delayMillis, Runnable work) {
        time.afterMillis(delayMillis + lateMillis, () -> runInTurn(this, work));
    }

    /** Makes new timers and proposals late. Heartbeats and gossip have their own thread. */
    void starve(long millis) {
        lateMillis = millis;
    }

    /** Runs work at once, unless the process is starved. */
    void runOrDelay(Runnable work) {
        if (lateMillis == 0) {
            work.run();
        } else {
            schedule(0, work);
        }
    }

    void afterNanos(long nanos, Runnable work) {
        time.at(time.nanos() + nanos, () -> run(work));
    }

    /** Hands work to another thread of the process. Such tasks may overtake each other. */
    void handOff(Runnable work) {
        afterNanos(time.jitter(HANDOFF_NANOS), work);
    }

    /** Returns a thread of the process, which runs its tasks in order. */
    Executor newThread() {
        Deque<Runnable> tasks = new ArrayDeque<>();
        return task -> {
            tasks.add(task);
            handOff(() -> tasks.remove().run());
        };
    }

    void every(long millis, Runnable work) {
        Runnable repeat =
                () -> {
                    every(millis, work);
                    work.run();
                };
        time.afterMillis(millis, () -> runInTurn(this, repeat));
    }

    /** Serves a request once the processor has spent its cost. */
    void serve(Object connection, IntSupplier bytes, Runnable work) {
        processor.use(connection, bytes, () -> run(work));
    }

    /** Runs cheap work once the processor gets to it, in the order of its source. */
    void runInTurn(Object source, Runnable work) {
        processor.awaitTurn(source, () -> run(work));
    }

    /** Runs work now, or after the pause, or never if the process is dead. */
    void run(Runnable work) {
        if (isAlive && isPaused) {
            held.add(work);
        } else if (isAlive) {
            ProductionLog.onNode(id);
            work.run();
        }
    }

    boolean isAlive() {
        return isAlive;
    }

    boolean isRunning() {
        return isAlive && !isPaused;
    }

    void pause() {
        isPaused = true;
    }

    void resume() {
        isPaused = false;
        while (!held.isEmpty()) {
            run(held.remove());
        }
    }

    void kill() {
        isAlive = false;
        held.clear();
    }
}
