package io.walrus.node.operation.append;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.producer.AppendRequest;
import java.util.function.LongSupplier;

/**
 * Holds back the records of one partition at its leader while the topic gains partitions, so that a
 * key's records in its new partition follow those in its former one. The lock of the partition's
 * queue guards the fields.
 */
final class GrowthGate {

    /** A change of the topic's metadata or the queue's timer retries the append. */
    private static final Admission LATER = new Admission.Later(() -> {});

    private final Growths growths;
    private final LongSupplier clockNanos;
    private int awaitedCount;
    private long awaitedSinceNanos;

    GrowthGate(Growths growths, LongSupplier clockNanos) {
        this.growths = growths;
        this.clockNanos = clockNanos;
    }

    Admission admit(ClusterMetadata view, TopicMetadata partition, AppendRequest request) {
        boolean waits =
                awaitsCount(partition, request.partitions())
                        || (request.partitions() > 0 && hasGrownTwice(partition))
                        || !growths.isKnownToAllLeaders(view, partition);
        return waits ? LATER : Admission.GRANTED;
    }

    /**
     * The sender may know of a growth before this node. If the number has not appeared within a
     * lease, it belongs to a deleted topic, and the writer refuses it.
     */
    private boolean awaitsCount(TopicMetadata partition, int routedBy) {
        if (routedBy <= partition.partitions()) {
            return false;
        }
        if (routedBy != awaitedCount) {
            awaitedCount = routedBy;
            awaitedSinceNanos = clockNanos.getAsLong();
        }
        return clockNanos.getAsLong() - awaitedSinceNanos < Growths.LEASE_NANOS;
    }

    /** A key may have left and returned, and only the recorded end can separate its two stays. */
    private static boolean hasGrownTwice(TopicMetadata partition) {
        return partition.keys().pendingGrowth().orElse(Integer.MAX_VALUE) < partition.partitions();
    }
}
