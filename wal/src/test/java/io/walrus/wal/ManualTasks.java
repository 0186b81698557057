package io.walrus.wal;

import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;

/** Runs the background work of a simulated log when a test advances the time. */
public final class ManualTasks implements SimulatedWal.Tasks {

    record Task(long dueNanos, long sequence, Runnable work) {}

    final Queue<Task> queue =
            new PriorityQueue<>(
                    Comparator.comparingLong(Task::dueNanos).thenComparingLong(Task::sequence));
    long now;
    private long sequence;

    @Override
    public void schedule(long delayNanos, Runnable work) {
        queue.add(new Task(now + delayNanos, sequence++, work));
    }

    @Override
    public long nanoTime() {
        return now;
    }

    void advance(Duration time) {
        long end = now + time.toNanos();
        while (!queue.isEmpty() && queue.element().dueNanos() <= end) {
            Task task = queue.remove();
            now = task.dueNanos();
            task.work().run();
        }
        now = end;
    }
}
