package io.walrus.node.operation.append;

import io.walrus.node.routing.AppendListener;
import io.walrus.node.storage.producer.AppendRequest;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * The queues of the appends through this node, by their topic or a narrower key.
 *
 * <p>Any thread. A queue is removed only when it is empty and closed, so that a key never has two.
 */
final class AppendQueues<K> {

    private final Function<K, AppendQueue> newQueue;
    private final Map<K, AppendQueue> byKey = new ConcurrentHashMap<>();

    AppendQueues(Function<K, AppendQueue> newQueue) {
        this.newQueue = newQueue;
    }

    void submit(K key, AppendRequest request, long deadlineNanos, AppendListener listener) {
        AppendQueue queue = byKey.computeIfAbsent(key, newQueue);
        while (!queue.submit(request, deadlineNanos, listener)) {
            byKey.remove(key, queue);
            queue = byKey.computeIfAbsent(key, newQueue);
        }
    }

    void abandonLate(String why) {
        byKey.values().forEach(queue -> queue.abandonLate(why));
    }

    Set<K> keys() {
        return byKey.keySet();
    }

    /** Removes a queue; returns false if it is still in use. */
    boolean forget(K key) {
        AppendQueue queue = byKey.get(key);
        if (queue != null && !queue.close()) {
            return false;
        }
        if (queue != null) {
            byKey.remove(key, queue);
        }
        return true;
    }
}
