package io.walrus.node.append;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * The topics that have waiting requests, in the order of their next periodic retry. A change of a
 * topic retries its requests at once, so the periodic retry only has to cover lost messages, late
 * leases and deadlines. Thread-safe.
 */
public final class WaitingTopics {

    /** Bounds the work of one tick while thousands of topics wait for a failover. */
    static final int PER_TICK_MAX = 2_000;

    private final Set<String> topics = ConcurrentHashMap.newKeySet();
    private final Queue<String> order = new ConcurrentLinkedQueue<>();

    /** Adds a topic at the end, unless it is already waiting. */
    public void add(String topic) {
        if (topics.add(topic)) {
            order.add(topic);
        }
    }

    public boolean isEmpty() {
        return topics.isEmpty();
    }

    /**
     * Removes and returns the topics that one tick retries. Those that still wait are added again.
     */
    public List<String> takeNext() {
        return take(PER_TICK_MAX);
    }

    /** Removes and returns all topics. */
    public List<String> takeAll() {
        return take(Integer.MAX_VALUE);
    }

    private List<String> take(int countMax) {
        var taken = new ArrayList<String>();
        String next;
        while (taken.size() < countMax && (next = order.poll()) != null) {
            taken.add(next);
        }
        taken.forEach(topics::remove);
        return taken;
    }
}
