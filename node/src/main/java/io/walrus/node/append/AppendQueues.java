package io.walrus.node.append;

import io.walrus.node.storage.AppendRequest;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * The queues of all topics that were written through this node, until the topic is deleted.
 *
 * <p>Any thread. A queue is removed only when it is empty and closed, so that a topic never has
 * two.
 */
final class AppendQueues {

    private final Function<String, AppendQueue> newQueue;
    private final Map<String, AppendQueue> byTopic = new ConcurrentHashMap<>();

    AppendQueues(Function<String, AppendQueue> newQueue) {
        this.newQueue = newQueue;
    }

    void submit(String topic, AppendRequest request, long deadlineNanos, AppendListener listener) {
        AppendQueue queue = byTopic.computeIfAbsent(topic, newQueue);
        while (!queue.submit(request, deadlineNanos, listener)) {
            byTopic.remove(topic, queue);
            queue = byTopic.computeIfAbsent(topic, newQueue);
        }
    }

    void abandonLate(String why) {
        byTopic.values().forEach(queue -> queue.abandonLate(why));
    }

    Set<String> topics() {
        return byTopic.keySet();
    }

    /** Removes the queue of a deleted topic; returns false if it is still in use. */
    boolean forget(String topic) {
        AppendQueue queue = byTopic.get(topic);
        if (queue != null && !queue.close()) {
            return false;
        }
        if (queue != null) {
            byTopic.remove(topic, queue);
        }
        return true;
    }
}
