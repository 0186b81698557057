package io.walrus.node.adapter.kafka.group;

import io.walrus.node.task.ClusterClock;
import io.walrus.node.task.Scheduler;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.coordinator.common.runtime.CoordinatorExecutor;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorResult;
import org.apache.kafka.coordinator.common.runtime.CoordinatorTimer;
import org.apache.kafka.coordinator.common.runtime.CoordinatorTimer.TimeoutOperation;

/**
 * The work that a shard has scheduled for later, such as session timeouts. It uses the node's
 * scheduler, so nothing runs between deadlines. Only the coordinator's thread may call.
 */
final class ShardTasks {

    private static final long RETRY_MILLIS = 500;
    private static final long NO_RETRY = -1;

    /** Kafka's keys for timers and for background tasks may be equal. */
    private static final String BACKGROUND = "background:";

    /** The key of the task with which Kafka removes expired offsets. */
    private static final String EXPIRY = "expire-group-metadata";

    /** The key of the only other task that belongs to no member. */
    private static final String COUNTER = "group-size-counter";

    /** The heap that a task needs besides its key, including the member that it belongs to. */
    private static final int TASK_BYTES = 500;

    private static final class Task {
        Runnable cancel = () -> {};
        long delayMillis;
        String group = "";
    }

    private final Scheduler scheduler;
    private final ClusterClock clock;
    private final Executor thread;
    private final Map<String, Task> tasks = new HashMap<>();
    private Consumer<CoordinatorResult<Void, CoordinatorRecord>> results = result -> {};
    private final Map<String, Long> bytesByGroup = new HashMap<>();
    private String joiningGroup = "";
    private long bytes;
    private boolean isExpiring;

    ShardTasks(Scheduler scheduler, ClusterClock clock, Executor thread) {
        this.clock = clock;
        this.scheduler = scheduler;
        this.thread = thread;
    }

    /** Sets the receiver of the records that the tasks produce. */
    void onResult(Consumer<CoordinatorResult<Void, CoordinatorRecord>> results) {
        this.results = results;
    }

    /** Returns the estimated size of the scheduled tasks on the heap. */
    long bytes() {
        return bytes;
    }

    /** Runs a join, whose timers are the only trace of a member that never uses its new id. */
    <T> T joining(String group, Supplier<T> join) {
        joiningGroup = group;
        try {
            return join.get();
        } finally {
            joiningGroup = "";
        }
    }

    /** Returns the part of {@link #bytes} that the joins of a group have scheduled. */
    long bytesOfJoins(String group) {
        return bytesByGroup.getOrDefault(group, 0L);
    }

    /**
     * Returns the time of day for Kafka's coordinator. Like entries, commits are dated with the
     * later time and expire by the earlier one, so a minority of wrong clocks removes none early.
     * Nothing expires until the clock has settled, so consumers can return after a long outage.
     */
    long currentTimeMillis() {
        if (!isExpiring) {
            return clock.latestMillis();
        }
        return clock.isConfirmed() && clock.isSettled() ? clock.earliestMillis() : 0;
    }

    /** Returns the longest of the running timeouts of sessions and rebalances, or 0. */
    long longestTimeoutMillis() {
        return tasks.entrySet().stream()
                .filter(task -> !task.getKey().equals(EXPIRY) && !task.getKey().equals(COUNTER))
                .mapToLong(task -> task.getValue().delayMillis)
                .max()
                .orElse(0);
    }

    void cancelAll() {
        List.copyOf(tasks.keySet()).forEach(this::cancel);
    }

    private void schedule(
            String key,
            long delayMillis,
            long retryMillis,
            TimeoutOperation<CoordinatorRecord> operation) {
        cancel(key);
        var task = new Task();
        task.delayMillis = delayMillis;
        tasks.put(key, task);
        task.group = joiningGroup;
        count(task, bytesOf(key));
        Runnable due = () -> thread.execute(() -> run(key, task, retryMillis, operation));
        if (delayMillis <= 0) {
            due.run();
        } else {
            long millis = key.equals(EXPIRY) ? untilMultipleOf(delayMillis) : delayMillis;
            task.cancel = scheduler.scheduleTimeout(millis, due);
        }
    }

    /**
     * Expiry runs at fixed times of the day. If each coordinator waited for a whole interval, it
     * would never run in a busy partition, whose coordinator changes more often.
     */
    private long untilMultipleOf(long intervalMillis) {
        return intervalMillis - Math.floorMod(scheduler.currentTimeMillis(), intervalMillis);
    }

    private void run(
            String key,
            Task task,
            long retryMillis,
            TimeoutOperation<CoordinatorRecord> operation) {
        if (tasks.get(key) != task) {
            return;
        }
        cancel(key);
        isExpiring = key.equals(EXPIRY);
        try {
            results.accept(operation.generateRecords());
        } catch (RuntimeException failure) {
            Coordinators.logUnexpected(failure);
            if (retryMillis != NO_RETRY) {
                schedule(key, retryMillis, retryMillis, operation);
            }
        } finally {
            isExpiring = false;
        }
    }

    private void cancel(String key) {
        Task task = tasks.remove(key);
        if (task != null) {
            count(task, -bytesOf(key));
            task.cancel.run();
        }
    }

    private void count(Task task, long added) {
        bytes += added;
        bytesByGroup.merge(task.group, added, ShardMemory::sumUnlessZero);
    }

    private static long bytesOf(String key) {
        return TASK_BYTES + 2L * key.length();
    }

    CoordinatorTimer<CoordinatorRecord> timer() {
        return new CoordinatorTimer<>() {
            @Override
            public void schedule(
                    String key,
                    long delay,
                    TimeUnit unit,
                    boolean retry,
                    TimeoutOperation<CoordinatorRecord> operation) {
                schedule(key, delay, unit, retry, RETRY_MILLIS, operation);
            }

            @Override
            public void schedule(
                    String key,
                    long delay,
                    TimeUnit unit,
                    boolean retry,
                    long retryMillis,
                    TimeoutOperation<CoordinatorRecord> operation) {
                ShardTasks.this.schedule(
                        key, unit.toMillis(delay), retry ? retryMillis : NO_RETRY, operation);
            }

            @Override
            public void scheduleIfAbsent(
                    String key,
                    long delay,
                    TimeUnit unit,
                    boolean retry,
                    TimeoutOperation<CoordinatorRecord> operation) {
                if (!isScheduled(key)) {
                    schedule(key, delay, unit, retry, operation);
                }
            }

            @Override
            public void cancel(String key) {
                ShardTasks.this.cancel(key);
            }

            @Override
            public boolean isScheduled(String key) {
                return tasks.containsKey(key);
            }
        };
    }

    /**
     * The only background task resolves regular expressions. It runs within the request that starts
     * it, so that it sees only the topics that the client may read.
     */
    CoordinatorExecutor<CoordinatorRecord> executor() {
        return new CoordinatorExecutor<>() {
            @Override
            public <R> boolean schedule(
                    String key, TaskRunnable<R> task, TaskOperation<CoordinatorRecord, R> then) {
                if (isScheduled(key)) {
                    return false;
                }
                TimeoutOperation<CoordinatorRecord> completion;
                try {
                    R result = task.run();
                    completion = () -> then.onComplete(result, null);
                } catch (Throwable failure) {
                    Coordinators.logUnexpected(failure);
                    completion = () -> then.onComplete(null, failure);
                }
                ShardTasks.this.schedule(BACKGROUND + key, 0, NO_RETRY, completion);
                return true;
            }

            @Override
            public boolean isScheduled(String key) {
                return tasks.containsKey(BACKGROUND + key);
            }

            @Override
            public void cancel(String key) {
                ShardTasks.this.cancel(BACKGROUND + key);
            }
        };
    }
}
