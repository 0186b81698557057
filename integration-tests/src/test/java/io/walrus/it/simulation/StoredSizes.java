package io.walrus.it.simulation;

import io.walrus.it.history.Exemption;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.PackedSegments;
import java.util.HashSet;
import java.util.Set;

/**
 * Checks that no replica or object of the {@link SharedTopic}, or of a restored copy, takes much
 * more room than its producers have sent. A batch that is expanded, or compressed record by record,
 * takes six to eight times as much.
 */
final class StoredSizes {

    /** Three times a record's share of its batch. All other entries of the topic are smaller. */
    private static final int OFFSET_BYTES_MAX =
            3 * SharedTopic.DOCUMENT_BYTES / SharedTopic.BATCH_RECORDS;

    /** Allows for the file's header, the index and the summary. */
    private static final int OVERHEAD_BYTES = 2 << 10;

    private final Timeline time;
    private final Set<String> excused = new HashSet<>();

    /** A repair may copy a segment's entries and compress them afterwards. A restore may not. */
    private final Set<Copy> repaired = new HashSet<>();

    private record Copy(Cluster cluster, long topicId, long segment, int node) {}

    StoredSizes(Cluster cluster) {
        this.time = cluster.time;
        cluster.consensus.whenApplied(command -> noteRepair(cluster, command));
    }

    private void noteRepair(Cluster cluster, MetadataCommand applied) {
        if (ReplicaChecks.unwrapped(applied) instanceof MetadataCommand.ChangeReplica change
                && change.holds()) {
            repaired.add(
                    new Copy(
                            cluster,
                            change.topicId(),
                            change.segment().number(),
                            change.replica().node()));
        }
    }

    void excuse(String topic) {
        excused.add(topic);
    }

    void check(Cluster cluster) {
        for (TopicMetadata topic : cluster.consensus.state().topics().values()) {
            if (topic.name().startsWith(SharedTopic.TOPIC)
                    && !Exemption.OLDER_FEATURE_LEVEL.appliesIf(
                            excused.contains(topic.topicName()))) {
                topic.segments().forEach(segment -> check(cluster, topic, segment));
            }
        }
    }

    private void check(Cluster cluster, TopicMetadata topic, SegmentMetadata segment) {
        StoredSegment stored = StoredSegment.of(topic, segment.number());
        segment.remote().ifPresent(copy -> check("the store", copy.bytes(), segment, stored));
        for (Node node : cluster.serving()) {
            PackedSegments packed = node.store().packed();
            boolean isRestored =
                    segment.isFromBackup()
                            && segment.replicas().contains(node.id())
                            && !repaired.contains(
                                    new Copy(cluster, topic.id(), segment.number(), node.id()));
            // The original of an interrupted segment may also hold appends that were not counted.
            if (packed.isPacked(stored) || isRestored) {
                check("node " + node.id(), packed.storedBytes(stored), segment, stored);
            }
        }
    }

    private void check(String holder, long bytes, SegmentMetadata segment, StoredSegment stored) {
        long bytesMax =
                segment.count().orElse(0) * OFFSET_BYTES_MAX
                        + (long) segment.parts().size() * OVERHEAD_BYTES;
        if (segment.count().isPresent() && bytes > bytesMax) {
            time.fail(
                    "%s takes %d bytes for %s, expected at most %d"
                            .formatted(holder, bytes, stored, bytesMax));
        }
    }
}
