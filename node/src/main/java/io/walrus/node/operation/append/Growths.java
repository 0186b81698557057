package io.walrus.node.operation.append;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicName;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseTerms;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Decides whether the leaders of all partitions know of a topic's latest growth. A leader shows
 * that by recording its end. One that stays silent loses its lease, and a later lease is valid only
 * with a view that has the growth. Thread-safe.
 */
final class Growths {
    static final long LEASE_NANOS = TimeUnit.MILLISECONDS.toNanos(LeaseTerms.DEFAULT.leaseMillis());

    private final LongSupplier clockNanos;
    private final Runnable whenKnown;

    /** The latest growth of each topic that has several partitions, and has had an append here. */
    private final Map<String, Growth> latest = new ConcurrentHashMap<>();

    /**
     * @param whenKnown retries the appends that have waited for a growth
     */
    Growths(LongSupplier clockNanos, Runnable whenKnown) {
        this.clockNanos = clockNanos;
        this.whenKnown = whenKnown;
    }

    boolean isKnownToAllLeaders(ClusterMetadata view, TopicMetadata partition) {
        if (partition.partitions() == 1) {
            return true;
        }
        String topic = partition.topicName();
        Growth growth = latest.get(topic);
        if (growth == null || !growth.covers(partition)) {
            growth = new Growth(topic, view.version(), partition.partitions());
            latest.put(topic, growth);
        }
        return growth.isKnown || growth.check(view);
    }

    void onChange(ViewChange change) {
        ClusterMetadata view = change.view();
        boolean hasEnded = false;
        for (String name : change.topics().orElse(latest.keySet())) {
            String topic = TopicName.topicOf(name);
            Growth growth = latest.get(topic);
            if (view.topic(topic).isEmpty()) {
                latest.remove(topic);
            } else if (growth != null && !growth.isKnown) {
                hasEnded |= growth.check(view);
            }
        }
        if (hasEnded) {
            whenKnown.run();
        }
    }

    /** The lock guards {@link #recorded}. */
    private final class Growth {
        private final String topic;
        private final long version;
        private final int count;
        private final long seenNanos = clockNanos.getAsLong();
        private int recorded;
        volatile boolean isKnown;

        Growth(String topic, long version, int count) {
            this.topic = topic;
            this.version = version;
            this.count = count;
        }

        /** The partition of a recreated topic has an id above the version. */
        boolean covers(TopicMetadata partition) {
            return partition.partitions() == count && partition.id() <= version;
        }

        synchronized boolean check(ClusterMetadata view) {
            while (view.version() >= version && recorded < count && !isPending(view, recorded)) {
                recorded++;
            }
            isKnown = recorded == count || clockNanos.getAsLong() - seenNanos >= LEASE_NANOS;
            return isKnown;
        }

        private boolean isPending(ClusterMetadata view, int index) {
            return view.topic(TopicName.ofPartition(topic, index))
                    .filter(partition -> partition.keys().pendingGrowth().isPresent())
                    .isPresent();
        }
    }
}
