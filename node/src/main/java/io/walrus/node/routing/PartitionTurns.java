package io.walrus.node.routing;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Goes through the partitions of each topic in rotation. Thread-safe. */
public final class PartitionTurns {

    /** Deleted topics are forgotten by starting over, which at worst repeats a turn. */
    private static final int TOPICS_MAX = 10_000;

    private final Map<String, Integer> latest = new ConcurrentHashMap<>();

    public int next(String topic, int partitions) {
        if (latest.size() > TOPICS_MAX) {
            latest.clear();
        }
        return latest.merge(topic, 0, (before, first) -> (before + 1) % partitions);
    }
}
