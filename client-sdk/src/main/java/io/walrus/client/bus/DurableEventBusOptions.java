package io.walrus.client.bus;

import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.TopicGroupOptions;
import io.walrus.protocol.Partition;

/** The settings for the topics and consumers of a {@link DurableEventBus}. */
public final class DurableEventBusOptions {

    private GroupWorkerOptions worker = new GroupWorkerOptions();
    private TopicGroupOptions group = new TopicGroupOptions();
    private int partitions = 1;

    /**
     * Creates the default options: 10 messages in flight per consumer, and up to 10 deliveries, one
     * second apart.
     */
    public DurableEventBusOptions() {}

    /** Creates an independent copy. */
    public DurableEventBusOptions(DurableEventBusOptions other) {
        worker = new GroupWorkerOptions(other.worker);
        group = new TopicGroupOptions(other.group);
        partitions = other.partitions;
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

    /**
     * Returns the number of partitions of the topics that the bus creates. An existing topic keeps
     * its partitions, and the bus uses all of them. The default is 1.
     */
    public int getPartitions() {
        return partitions;
    }

    /** Sets the {@linkplain #getPartitions() number of partitions}, from 1 to 10,000. */
    public DurableEventBusOptions setPartitions(int partitions) {
        if (partitions < 1 || partitions > Partition.COUNT_MAX) {
            throw new IllegalArgumentException(
                    "partitions must be between 1 and %d, got %d"
                            .formatted(Partition.COUNT_MAX, partitions));
        }
        this.partitions = partitions;
        return this;
    }
}
