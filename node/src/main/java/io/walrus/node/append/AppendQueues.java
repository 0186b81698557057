package io.walrus.node.append;

import io.walrus.node.storage.AppendRequest;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * The queues of all topics that were written through this node, until the topic is deleted.
 *
 * <p>Any thread. A queue is removed only when it is empty and closed, so that a topic never has
 * two.
 */
final class AppendQueues {

    private final Function<String, AppendQueue.Routing> routing;
    private final LongSupplier clockNanos;
    private final Map<String, AppendQueue> byTopic = new ConcurrentHashMap<>();

    /** Topics with waiting appends, which are few among many. */
    private final WaitingTopics waiting = new WaitingTopics();

    private final Runnable somethingWaits;

    AppendQueues(
            Function<String, AppendQueue.Routing> routing,
            LongSupplier clockNanos,
            Runnable somethingWaits) {
        this.somethingWaits = somethingWaits;
        this.routing = routing;
        this.clockNanos = clockNanos;
    }

    void submit(String topic, AppendRequest request, long deadlineNanos, AppendListener listener) {
        AppendQueue queue = queue(topic);
        while (!queue.submit(request, deadlineNanos, listener)) {
            byTopic.remove(topic, queue);
            queue = queue(topic);
        }
    }

    private AppendQueue queue(String topic) {
        return byTopic.computeIfAbsent(
                topic,
                name ->
                        new AppendQueue(
                                routing.apply(name),
                                clockNanos,
                                () -> {
                                    waiting.add(name);
                                    somethingWaits.run();
                                }));
    }

    void flush(String topic) {
        AppendQueue queue = byTopic.get(topic);
        if (queue != null) {
            queue.flush();
        }
    }

    /** A queue whose appends still wait adds itself again. */
    void flush() {
        waiting.takeAll().forEach(this::flush);
    }

    /** Retries and expires the appends of the next topics; returns whether any may still wait. */
    boolean tick() {
        for (String topic : waiting.takeNext()) {
            AppendQueue queue = byTopic.get(topic);
            if (queue != null) {
                queue.flush();
                queue.expire();
            }
        }
        return !waiting.isEmpty();
    }

    void abandonLate(String why) {
        byTopic.values().forEach(queue -> queue.abandonLate(why));
    }

    boolean hasWaiting(String topic) {
        AppendQueue queue = byTopic.get(topic);
        return queue != null && queue.hasWaiting();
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
