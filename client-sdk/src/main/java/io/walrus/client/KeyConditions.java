package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Partitioner;
import io.walrus.protocol.TopicName;
import io.walrus.protocol.TopicRecord;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the partition of an append with a condition on a key.
 *
 * <p>An offset means nothing in another partition, and adding partitions moves keys. This class
 * therefore remembers the number of partitions under which it returned its latest offsets, and
 * routes by that number. The leader refuses the append if the topic has grown since. Thread-safe.
 */
final class KeyConditions {

    private static final int OFFSETS_MAX = 10_000;

    private record KeyOffset(String topic, int keyHash, long offset) {}

    private final PartitionCounts counts;

    /** Oldest first, and guarded by this object's lock. */
    private final Map<KeyOffset, Integer> partitionCounts = new LinkedHashMap<>();

    KeyConditions(PartitionCounts counts) {
        this.counts = counts;
    }

    /** Checks the arguments of an append, and gives its key to the records that have none. */
    static List<TopicRecord> checked(Buffer key, long sinceOffset, List<TopicRecord> records) {
        Objects.requireNonNull(key, "key");
        if (sinceOffset < 0) {
            throw new IllegalArgumentException(
                    "sinceOffset must be at least 0, got " + sinceOffset);
        }
        List<TopicRecord> keyed =
                records.stream().map(one -> one.key() == null ? one.withKey(key) : one).toList();
        if (!keyed.isEmpty() && !key.equals(keyed.get(0).key())) {
            throw new IllegalArgumentException(
                    "the first record must have the key of the condition, but has another one");
        }
        return keyed;
    }

    /** Notes an offset that the caller is given for a key, which was routed by this count. */
    synchronized void remember(String topic, Buffer key, long offset, int partitions) {
        partitionCounts.put(new KeyOffset(topic, key.hashCode(), offset), partitions);
        if (partitionCounts.size() > OFFSETS_MAX) {
            partitionCounts.remove(partitionCounts.keySet().iterator().next());
        }
    }

    /** Sends a batch, as a {@link PartitionRouter.Append}. */
    Future<Long> send(
            String topic,
            Buffer key,
            long sinceOffset,
            RecordBatch batch,
            PartitionCounts.@Nullable Known known) {
        if (TopicName.hasPartition(topic)) {
            return batch.appendIfUnchanged(topic, 0, sinceOffset);
        }
        int count = known == null ? 1 : countAt(topic, key, sinceOffset, known.count());
        String name =
                known == null ? topic : new Partition(topic, Partitioner.ofKey(key, count)).name();
        return batch.appendIfUnchanged(name, count, sinceOffset)
                .map(
                        end -> {
                            remember(topic, key, end, count);
                            return end;
                        })
                .recover(failure -> afterLearningFrom(topic, failure));
    }

    private synchronized int countAt(String topic, Buffer key, long offset, int current) {
        return Math.min(
                current,
                partitionCounts.getOrDefault(
                        new KeyOffset(topic, key.hashCode(), offset), current));
    }

    /** The caller's next read must find the key's new partition. */
    private Future<Long> afterLearningFrom(String topic, Throwable failure) {
        counts.forgetIfDeleted(topic, failure);
        return failure instanceof OffsetConflictException conflict && conflict.hasTopicGrown()
                ? counts.lookUp(topic).transform(counted -> Future.failedFuture(failure))
                : Future.failedFuture(failure);
    }
}
