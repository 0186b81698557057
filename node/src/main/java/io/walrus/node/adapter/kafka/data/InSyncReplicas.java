package io.walrus.node.adapter.kafka.data;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.adapter.kafka.api.PartitionReplicas;
import io.walrus.node.task.Sickness;
import io.walrus.protocol.internal.TopicOption;
import java.util.HashSet;
import java.util.Optional;
import org.apache.kafka.common.protocol.Errors;

/** Applies {@code min.insync.replicas} where it asks for more than every append needs anyway. */
final class InSyncReplicas {

    private InSyncReplicas() {}

    /** As in Kafka, a minimum above the replication factor means all replicas. */
    static void require(TopicMetadata partition, KafkaServices services) {
        long configured = TopicOption.IN_SYNC_REPLICAS_MIN.numberIn(partition.settings());
        SegmentMetadata segment = partition.lastSegment();
        if (configured <= segment.ackQuorum()) {
            return;
        }
        ClusterMetadata view = services.metadata().view();
        var storing = new HashSet<>(services.liveNodes().get());
        // A node that is drained because of a slow disk remains a replica.
        view.draining().stream()
                .filter(
                        node ->
                                services.sickNodes()
                                        .of(node)
                                        .equals(Optional.of(Sickness.DISK_SLOW)))
                .forEach(storing::add);
        var replicas = PartitionReplicas.of(view, partition, storing);
        long needed = Math.min(configured, replicas.all().size());
        int inSync = replicas.inSync().size();
        if (needed > segment.ackQuorum() && inSync < needed) {
            throw Errors.NOT_ENOUGH_REPLICAS.exception(
                    "the topic's min.insync.replicas requires %d live replicas, found %d; nothing was stored"
                            .formatted(needed, inSync));
        }
    }
}
