package io.walrus.client;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Partitioner;
import io.walrus.protocol.internal.Fields;
import io.walrus.protocol.internal.PartitionFence;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the partitions for a topic's appends, while it has a certain number of them. It keeps the
 * names and fields that each append would otherwise have to build. This class is thread-safe.
 */
final class PartitionTargets {

    record Target(Partition partition, String name) {}

    final int count;

    /** The fields that make a leader check the number of partitions. */
    final Fields fence;

    private final String topic;
    private final Partitioner sticky = new Partitioner();

    /** Filled on demand. Threads that race store equal values. */
    private final @Nullable Target[] targets;

    PartitionTargets(String topic, int count) {
        this.topic = topic;
        this.count = count;
        this.fence = PartitionFence.fieldsOf(count);
        this.targets = new Target[count];
    }

    /**
     * @param bytes the size of the append, which decides when records without a key move on
     */
    Target of(@Nullable Buffer key, long bytes) {
        int index = key == null ? sticky.withoutKey(bytes, count) : Partitioner.ofKey(key, count);
        Target target = targets[index];
        if (target == null) {
            var partition = new Partition(topic, index);
            target = new Target(partition, partition.name());
            targets[index] = target;
        }
        return target;
    }
}
