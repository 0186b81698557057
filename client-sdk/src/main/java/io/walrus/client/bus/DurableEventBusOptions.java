package io.walrus.client.bus;

import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.TopicGroupOptions;

/** How many messages a consumer has at a time, when they come again, and how often. */
public final class DurableEventBusOptions {

    private GroupWorkerOptions worker = new GroupWorkerOptions();
    private TopicGroupOptions group = new TopicGroupOptions();

    /** The defaults: 10 messages at a time, and 10 deliveries, a second apart. */
    public DurableEventBusOptions() {}

    /** A copy, which later changes of the other do not touch. */
    public DurableEventBusOptions(DurableEventBusOptions other) {
        worker = new GroupWorkerOptions(other.worker);
        group = new TopicGroupOptions(other.group);
    }

    /** How many messages a consumer has at a time, and when one comes again that failed. */
    public GroupWorkerOptions getWorker() {
        return worker;
    }

    /** See {@link #getWorker()}. */
    public DurableEventBusOptions setWorker(GroupWorkerOptions worker) {
        this.worker = worker;
        return this;
    }

    /**
     * Where a new subscriber begins, by default at the first message kept, after how many
     * deliveries a message becomes a dead letter, and whether messages of one {@link
     * DurableEventBus#KEY} wait for each other. A group that exists keeps its settings.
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
