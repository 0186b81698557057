package io.walrus.node.segment;

import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.format.StoredTopic;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The partitions that this node keeps leading at rollovers and during rebalancing. Kafka's share
 * consumers drop their acknowledgements when they see another leader. A node that fails, drains or
 * runs out of space still hands the partitions over. Thread-safe.
 */
public final class LeaderPins {
    private final Map<Long, Integer> countsById = new ConcurrentHashMap<>();
    private final AtomicLong releases = new AtomicLong();

    /** Pins a partition until each such call has had its {@link #release}. */
    public void pin(StoredTopic partition) {
        countsById.merge(partition.id(), 1, Integer::sum);
    }

    public void release(StoredTopic partition) {
        if (countsById.computeIfPresent(
                        partition.id(), (id, count) -> count == 1 ? null : count - 1)
                == null) {
            releases.incrementAndGet();
        }
    }

    public boolean isPinned(TopicMetadata partition) {
        return countsById.containsKey(partition.id());
    }

    /** Changes whenever a partition becomes free to move. */
    public long version() {
        return releases.get();
    }
}
