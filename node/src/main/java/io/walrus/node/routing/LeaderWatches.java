package io.walrus.node.routing;

import io.vertx.core.Future;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.protocol.Command;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Long polls of this node at the leaders of topics, so that an append wakes the consumers here
 * without a timer.
 *
 * <p>Each takes a connection, so consumers of a topic share one and their number is limited. A
 * consumer without one is checked at each tick. Any thread; nothing blocks.
 */
public final class LeaderWatches {
    static final int WATCHES_MAX = 256;
    private static final int WATCH_MILLIS = 4_000;

    /** Sends a WAIT to a node; completes with true if there is an entry. */
    interface Leaders {
        Future<Boolean> waitAt(int node, Command.Wait wait);
    }

    private record Watch(int node, String topic, int segment) {}

    private final Leaders leaders;
    private final Consumer<String> whenEnded;

    /** The offset at which each one waits. */
    private final Map<Watch, Long> watches = new ConcurrentHashMap<>();

    LeaderWatches(Leaders leaders, Consumer<String> whenEnded) {
        this.leaders = leaders;
        this.whenEnded = whenEnded;
    }

    /**
     * Reports the topic when the node has an entry at that place, or when the watch ends without
     * one. Segment 0 is the shared cursor.
     *
     * @return false if such an entry may not be reported
     */
    boolean watch(int node, String topic, int segment, long offset) {
        return watch(node, topic, segment, offset, WATCHES_MAX);
    }

    /** Likewise for a topic offset, at the leader of the last segment. */
    public boolean watch(TopicMetadata topic, long topicOffset) {
        SegmentMetadata last = topic.lastSegment();
        long base = last.baseOffset().orElse(Long.MAX_VALUE);
        return base <= topicOffset
                && watch(
                        last.leaderNode(),
                        topic.name(),
                        last.number(),
                        topicOffset - base,
                        WATCHES_MAX / 2);
    }

    /** Likewise, but starts no watch while this many are running. */
    boolean watch(int node, String topic, int segment, long offset, int watchesMax) {
        var watch = new Watch(node, topic, segment);
        boolean isFull = watches.size() >= watchesMax;
        Long running = isFull ? watches.get(watch) : watches.putIfAbsent(watch, offset);
        if (isFull || running != null) {
            return running != null && running <= offset;
        }
        leaders.waitAt(node, new Command.Wait(topic, segment, offset, WATCH_MILLIS))
                .onComplete(
                        ended -> {
                            watches.remove(watch);
                            whenEnded.accept(topic);
                        });
        return true;
    }
}
