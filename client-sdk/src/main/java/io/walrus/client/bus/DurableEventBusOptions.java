package io.walrus.client.bus;

import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.TopicGroupOptions;

/** The concurrency and redelivery settings for the consumers of a {@link DurableEventBus}. */
public final class DurableEventBusOptions {

    private GroupWorkerOptions worker = new GroupWorkerOptions();
    private TopicGroupOptions group = new TopicGroupOptions();

    /**
     * Creates the default options: 10 messages in flight per consumer, and up to 10 deliveries, one
     * second apart.
     */
    public DurableEventBusOptions() {}

    /** Creates an independent copy. */
    public DurableEventBusOptions(DurableEventBusOptions other) {
        worker = new GroupWorkerOptions(other.worker);
        group = new TopicGroupOptions(other.group);
    }

    /** Returns each consumer's options, such as its concurrency and its redelivery delay. */
    public GroupWorkerOptions getWorker() {
        return worker;
    }

    /** See {@link #getWorker()}. */
    public DurableEventBusOptions setWorker(GroupWorkerOptions worker) {
        this.worker = worker;
        return this;
    }

    /**
     * Returns the options for new groups: where a subscriber starts (by default at the oldest
     * stored message), the maximum number of deliveries, and whether messages are ordered by {@link
     * DurableEventBus#KEY}. An existing group keeps its settings.
     */
    public TopicGroupOptions getGroup() {
        return group;
    }

    /** See {@link #getGroup()}. */
    public DurableEventBusOptions setGroup(TopicGroupOptions group) {
        this.group = group;
        return this;
    }
}
