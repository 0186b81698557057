package io.walrus.node.observe;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.read.TopicOffsets;
import io.walrus.protocol.Partition;
import java.util.stream.Stream;

/** The topics as clients know them: without internal topics, and with their partitions together. */
public final class ClientTopics {

    private ClientTopics() {}

    /** Partition 0 of each topic. */
    static Stream<TopicMetadata> of(ClusterMetadata view) {
        return partitions(view).filter(partition -> partition.partition() == 0);
    }

    static Stream<TopicMetadata> partitions(ClusterMetadata view) {
        return view.topics().values().stream().filter(partition -> !partition.isInternal());
    }

    /** The name with which a client addresses this partition alone. */
    public static String nameOf(TopicMetadata partition) {
        return partition.partitions() > 1
                ? Partition.of(partition.name()).name()
                : partition.name();
    }

    /** Returns how many of the retained offsets have lost their entry to compaction. */
    public static long holesIn(TopicMetadata partition) {
        return partition.segments().stream().anyMatch(segment -> segment.compacted().isPresent())
                ? TopicOffsets.readable(partition, unsealed -> 0).holes()
                : 0;
    }
}
