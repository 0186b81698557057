package io.walrus.client;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The producers of a client, by topic and lane. Up to 1,000 idle ones are kept, or as many as are
 * in use; the next append to a topic creates a new one.
 */
final class TopicProducers {

    private static final int IDLE_MAX = 1_000;

    private final Function<String, TopicProducer> create;
    private final Map<String, TopicProducer> byTopic = new ConcurrentHashMap<>();

    /** Set on the client's event loop only. */
    private volatile int producersMax = IDLE_MAX;

    TopicProducers(Function<String, TopicProducer> create) {
        this.create = create;
    }

    /**
     * Any thread. Under the map's lock of that topic, so that no producer with an append is
     * removed.
     */
    TopicProducer offer(String topic, PendingAppend append) {
        return byTopic.compute(
                append.lane == null ? topic : topic + " " + append.lane.index(),
                (name, known) -> {
                    TopicProducer producer = known == null ? create.apply(topic) : known;
                    producer.offer(append);
                    return producer;
                });
    }

    /** Any thread. */
    boolean areTooMany() {
        return byTopic.size() > producersMax;
    }

    /** On the client's event loop, like all that follows. */
    void forgetIdle() {
        if (areTooMany()) {
            for (String topic : byTopic.keySet()) {
                byTopic.computeIfPresent(
                        topic, (name, producer) -> producer.isIdle() ? null : producer);
            }
            producersMax = Math.max(IDLE_MAX, 2 * byTopic.size());
        }
    }

    void forEach(Consumer<TopicProducer> action) {
        byTopic.values().forEach(action);
    }
}
