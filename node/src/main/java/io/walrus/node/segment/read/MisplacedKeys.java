package io.walrus.node.segment.read;

import io.walrus.internal.PartitionGrowth;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Partitioner;
import java.nio.ByteBuffer;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Warns, once for each partition, of a record that a read of its key cannot find, because the key
 * has never belonged to that partition. It sees the records that the key index scans, so other
 * topics pay nothing. Thread-safe.
 */
final class MisplacedKeys {
    private static final System.Logger LOG = System.getLogger(MisplacedKeys.class.getName());

    /** Beyond this, the warnings may be repeated. */
    private static final int WARNED_MAX = 100_000;

    private final MetadataService metadata;
    private final Set<Long> warned = ConcurrentHashMap.newKeySet();

    MisplacedKeys(MetadataService metadata) {
        this.metadata = metadata;
    }

    Check checkOf(TopicMetadata partition) {
        return new Check(partition);
    }

    /** Checks the keys of one scan. Not thread-safe. */
    final class Check {
        private final TopicMetadata partition;
        private final int index;
        private boolean isDone;
        private @Nullable PartitionGrowth growth;

        /** It is reused, because the keys of a topic mostly have one length. */
        private byte[] key = new byte[0];

        private Check(TopicMetadata partition) {
            this.partition = partition;
            this.index = partition.partition();
            this.isDone = partition.partitions() == 1 || warned.contains(partition.id());
        }

        /** Checks the key that is in {@code [start, end)} of a buffer. */
        void check(ByteBuffer stored, int start, int end, long topicOffset) {
            if (isDone) {
                return;
            }
            if (key.length != end - start) {
                key = new byte[end - start];
            }
            stored.get(start, key);
            int expected = Partitioner.ofKey(key, partition.partitions());
            if (expected != index && !growth().hasBeenIn(index, key)) {
                isDone = true;
                warn(topicOffset, expected);
            }
        }

        private PartitionGrowth growth() {
            if (growth == null) {
                growth =
                        PartitionGrowth.of(
                                metadata.view().partitionsOf(partition.topicName()).stream()
                                        .map(TopicMetadata::id)
                                        .toList());
            }
            return growth;
        }

        private void warn(long topicOffset, int expected) {
            if (warned.size() >= WARNED_MAX) {
                warned.clear();
            }
            if (warned.add(partition.id())) {
                LOG.log(
                        System.Logger.Level.WARNING,
                        ("The record at offset %s of %s has a key that belongs to partition %s, so readKey and decide do not find it. "
                                        + "Its producer may hash keys differently; set partitioner=murmur2_random in librdkafka. "
                                        + "A conditional append with a second key, or a chosen partition, has the same effect")
                                .formatted(
                                        topicOffset,
                                        new Partition(partition.topicName(), index).name(),
                                        expected));
            }
        }
    }
}
