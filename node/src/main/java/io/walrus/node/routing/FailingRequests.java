package io.walrus.node.routing;

import io.walrus.node.task.TopicFailure;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Notices requests that keep failing through no fault of the client, so that the health check
 * reports a stuck client even if it knows nothing about the cause. Thread-safe.
 */
public final class FailingRequests {

    /** Longer than a failover takes. */
    private static final long STUCK_NANOS = TimeUnit.SECONDS.toNanos(4);

    /** How long a client may pause between two attempts. */
    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final int STREAKS_MAX = 1_000;

    private static final String APPEND = "an append";

    private record Key(String topic, String operation) {}

    /** Failures without a success in between. */
    private record Streak(long sinceNanos, long lastNanos, String cause) {}

    private final LongSupplier clockNanos;

    /** A streak ends if no request fails for this long. */
    private final long quietNanos;

    private final Map<Key, Streak> streaks = new ConcurrentHashMap<>();
    private volatile long lastFailureNanos;

    /**
     * @param rpcNanos how long a request may wait before it is refused
     */
    public FailingRequests(LongSupplier clockNanos, long rpcNanos) {
        this.clockNanos = clockNanos;
        this.quietNanos = rpcNanos + PAUSE_NANOS;
    }

    /** Returns a listener that records each result of an append, and passes it on. */
    public AppendListener watch(String topic, AppendListener listener) {
        long startNanos = clockNanos.getAsLong();
        return (count, result) -> {
            if (result instanceof AppendResult.Failed failure) {
                failed(topic, APPEND, startNanos, failure.code(), failure.message());
            } else {
                succeeded(topic, APPEND);
            }
            listener.settled(count, result);
        };
    }

    /**
     * Returns when a request that starts now is due. The time that a long poll may wait does not
     * count.
     */
    public long dueNanos(int waitMillis) {
        return clockNanos.getAsLong() + TimeUnit.MILLISECONDS.toNanos(waitMillis);
    }

    /** Records the outcome of a request other than an append. */
    public void ended(String topic, String operation, long dueNanos, Reply.@Nullable Err error) {
        if (error == null) {
            succeeded(topic, operation);
        } else {
            failed(topic, operation, dueNanos, error.code(), error.message());
        }
    }

    /** Ends the streak of an operation. This allocates nothing unless requests are failing. */
    public void succeeded(String topic, String operation) {
        if (streaks.isEmpty()) {
            return;
        }
        streaks.remove(new Key(topic, operation));
        long now = clockNanos.getAsLong();
        if (now - lastFailureNanos > quietNanos) {
            forgetEnded(now);
        }
    }

    /**
     * An error that the client has caused counts as a success, since the request was served.
     *
     * @param topic the stored name of the partition
     * @param dueNanos when the client could expect its reply
     */
    public void failed(
            String topic, String operation, long dueNanos, ErrorCode code, String message) {
        if (!code.mayRetry() && !code.mayHaveHappened() && code != ErrorCode.DAMAGED) {
            succeeded(topic, operation);
            return;
        }
        long now = clockNanos.getAsLong();
        var key = new Key(topic, operation);
        if (streaks.size() >= STREAKS_MAX && !streaks.containsKey(key)) {
            makeRoom(now);
            return;
        }
        lastFailureNanos = now;
        streaks.merge(
                key,
                new Streak(now - Math.max(0, now - dueNanos), now, code + " " + message),
                (old, next) ->
                        hasEnded(old, now)
                                ? next
                                : new Streak(old.sinceNanos(), now, next.cause()));
    }

    /** An outage can fail every request, and must not make each of them visit all streaks. */
    private void makeRoom(long now) {
        if (now - lastFailureNanos > PAUSE_NANOS) {
            lastFailureNanos = now;
            forgetEnded(now);
        }
    }

    private void forgetEnded(long now) {
        streaks.values().removeIf(streak -> hasEnded(streak, now));
    }

    private boolean hasEnded(Streak streak, long now) {
        return now - streak.lastNanos() > quietNanos;
    }

    /** Returns one failure for each partition on which requests are stuck, sorted by name. */
    public List<TopicFailure> stuck() {
        return stuck(topic -> false);
    }

    /** Likewise, but counts only the appends of partitions whose reads fail for a known reason. */
    public List<TopicFailure> stuck(Predicate<String> isUnreadable) {
        forgetEnded(clockNanos.getAsLong());
        Map<String, TopicFailure> byTopic = new TreeMap<>();
        streaks.forEach(
                (key, streak) -> {
                    if (streak.lastNanos() - streak.sinceNanos() >= STUCK_NANOS
                            && (key.operation().equals(APPEND)
                                    || !isUnreadable.test(key.topic()))) {
                        String cause =
                                "%s on %s: %s"
                                        .formatted(key.operation(), key.topic(), streak.cause());
                        byTopic.putIfAbsent(
                                key.topic(), new TopicFailure(key.topic(), cause, false));
                    }
                });
        return List.copyOf(byTopic.values());
    }
}
