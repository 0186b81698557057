package io.walrus.node.observe;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.read.TopicOffsets;
import io.walrus.protocol.Partition;
import io.walrus.protocol.ReadableEntries;
import java.util.stream.Stream;

/** The topics as clients know them: without internal topics, and with their partitions together. */
public final class ClientTopics {

    private ClientTopics() {}

    /** Partition 0 of each topic. */
    public static Stream<TopicMetadata> of(ClusterMetadata view) {
        return partitions(view).filter(partition -> partition.partition() == 0);
    }

    public static Stream<TopicMetadata> partitions(ClusterMetadata view) {
        return view.topics().values().stream().filter(partition -> !partition.isInternal());
    }

    /** The name with which a client addresses this partition alone. */
    public static String nameOf(TopicMetadata partition) {
        return partition.partitions() > 1
                ? Partition.of(partition.name()).name()
                : partition.name();
    }

    /**
     * Returns how many of the retained offsets have lost their entry to compaction, or were given
     * up.
     */
    public static long holesIn(TopicMetadata partition) {
        if (partition.segments().stream()
                .noneMatch(
                        segment ->
                                segment.records() < segment.count().orElse(0)
                                        || segment.isGivenUp())) {
            return 0;
        }
        ReadableEntries sealed = TopicOffsets.readable(partition, unsealed -> 0);
        return sealed.end() - partition.startOffset() - sealed.count();
    }
}
