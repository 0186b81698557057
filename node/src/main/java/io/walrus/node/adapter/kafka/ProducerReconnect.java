package io.walrus.node.adapter.kafka;

import io.walrus.node.task.Scheduler;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Decides when to make a Java producer reconnect, so that it learns of a new leader.
 *
 * <p>That client ignores the leader in a successful reply, and logs a warning for any other reply.
 * It does refresh its metadata when a connection closes. The node therefore throttles it, so that
 * no request is in flight, and closes the connection during the pause. This happens only if much of
 * the connection's traffic is forwarded, since the pause also delays its other partitions. It does
 * not happen while leaders move faster than a window lasts, since the next move would undo its
 * gain.
 *
 * <p>Any thread may call. The lock guards the counts of the current window.
 */
final class ProducerReconnect {

    /** How long the client sends nothing after a throttled reply. */
    static final int PAUSE_MILLIS = 250;

    /** The time for requests to arrive that the client sent before it saw the throttle. */
    static final int QUIET_MILLIS = 100;

    private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** A pause is worth it if at least one batch in this many is forwarded. */
    private static final int BATCHES_PER_FORWARDED_MAX = 4;

    private final Scheduler clock;

    /** The window's first forwarded partition, whose moves stand for those of the others. */
    private @Nullable TopicIdPartition watched;

    private int watchedEpoch;
    private long windowStartNanos;
    private long batches;
    private long forwarded;
    private volatile boolean isPausing;

    ProducerReconnect(Scheduler clock) {
        this.clock = clock;
    }

    /** Whether replies are throttled, so that the connection may be closed once it is quiet. */
    boolean isPausing() {
        return isPausing;
    }

    /** Counts the batches of a reply, and throttles it if the producer should reconnect. */
    synchronized void onReply(ProduceResponseData reply) {
        long forwardedBefore = forwarded;
        if (forwarded == 0 && !isPausing) {
            if (reply.nodeEndpoints().isEmpty()) {
                return;
            }
            startWindow();
        }
        count(reply);
        if (clock.nanoTime() - windowStartNanos >= WINDOW_NANOS) {
            isPausing =
                    forwarded > forwardedBefore && forwarded * BATCHES_PER_FORWARDED_MAX >= batches;
            startWindow();
        }
        if (isPausing) {
            reply.setThrottleTimeMs(PAUSE_MILLIS);
        }
    }

    private void startWindow() {
        windowStartNanos = clock.nanoTime();
        batches = 0;
        forwarded = 0;
        watched = null;
    }

    /** Only an idempotent producer is told the leader of a batch that was stored. */
    private void count(ProduceResponseData reply) {
        for (var topic : reply.responses()) {
            for (var result : topic.partitionResponses()) {
                if (result.errorCode() == Errors.NONE.code()
                        && result.currentLeader().leaderId() >= 0) {
                    watch(
                            new TopicIdPartition(topic.topicId(), result.index(), topic.name()),
                            result.currentLeader().leaderEpoch());
                    forwarded++;
                }
                batches++;
            }
        }
    }

    private void watch(TopicIdPartition partition, int leaderEpoch) {
        if (partition.equals(watched) && leaderEpoch != watchedEpoch) {
            startWindow();
        }
        if (watched == null) {
            watched = partition;
            watchedEpoch = leaderEpoch;
        }
    }
}
