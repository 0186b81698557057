package io.walrus.metadata;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Holds commands whose names are part of the released API. Each also has the type of its subject,
 * which is where a new command belongs. They require {@link FeatureLevel#OPERATIONS}, unless they
 * state a higher level.
 */
public sealed interface OperationsCommand extends MetadataCommand.OfLaterLevels {
    @Override
    default int featureLevel() {
        return FeatureLevel.OPERATIONS;
    }

    /**
     * Sets the traits of a node. The command is refused unless the node is registered with the
     * given store and boot. The traits survive restarts.
     */
    record SetNodeTraits(int nodeId, String storeId, long boot, NodeTraits traits)
            implements OperationsCommand, MetadataCommand.OfNodes {
        public SetNodeTraits {
            Objects.requireNonNull(storeId, "storeId");
            Objects.requireNonNull(traits, "traits");
        }
    }

    /**
     * Removes a replica of a sealed segment. The command is refused unless all of the {@code kept}
     * replicas still hold the segment, and they are at least as many as the topic requires.
     * Concurrent drops therefore never take a segment below its target.
     */
    record DropReplica(SegmentId segment, long topicId, Replica replica, List<Replica> kept)
            implements OperationsCommand, MetadataCommand.OfSegments {
        public DropReplica {
            Objects.requireNonNull(segment, "segment");
            Objects.requireNonNull(replica, "replica");
            kept = List.copyOf(kept);
        }

        @Override
        public Optional<String> about() {
            return Optional.of(segment.topic());
        }
    }

    /** Deletes a named cursor of the partition with the given id, if there is such a cursor. */
    record DeleteCursor(String topic, long topicId, String name)
            implements OperationsCommand, MetadataCommand.OfCursors {
        public DeleteCursor {
            Objects.requireNonNull(topic, "topic");
            Objects.requireNonNull(name, "name");
        }

        @Override
        public Optional<String> about() {
            return Optional.of(topic);
        }
    }

    /**
     * Begins a {@link PendingRestore} and applies the backup's cluster settings. The command is
     * refused if the cluster has a topic or is restoring another backup. No topic can be created
     * until the restore has finished.
     *
     * @param version the metadata version of the source. Topics keep their ids, because dead
     *     letters and the state of groups refer to them, so new ids must start above it
     */
    record BeginRestore(
            String backupId,
            long version,
            long epochFloor,
            int replicationFactor,
            RetentionRule retention)
            implements OperationsCommand, RestoreCommand {
        private static final long NUMBER_MAX = 1L << 58;

        public BeginRestore {
            Objects.requireNonNull(backupId, "backupId");
            Objects.requireNonNull(retention, "retention");
            if (replicationFactor < 1 || replicationFactor > ClusterMetadata.REPLICAS_MAX) {
                throw new IllegalArgumentException(
                        "the replication factor must be between 1 and %d, got %d"
                                .formatted(ClusterMetadata.REPLICAS_MAX, replicationFactor));
            }
            if (Math.min(version, epochFloor) < 0 || Math.max(version, epochFloor) > NUMBER_MAX) {
                throw new IllegalArgumentException(
                        "the version and the epoch must be between 0 and %d, got %d and %d"
                                .formatted(NUMBER_MAX, version, epochFloor));
            }
        }
    }

    /**
     * Adds a partition to the pending restore, or replaces it. Segments that were staged before the
     * partition's first one are kept, so a long partition can be staged in several steps.
     *
     * @param partition its sealed segments must be stored already, and its last one must be open
     */
    record StagePartition(String backupId, TopicMetadata partition)
            implements OperationsCommand, RestoreCommand {
        public StagePartition {
            Objects.requireNonNull(backupId, "backupId");
            Objects.requireNonNull(partition, "partition");
        }

        @Override
        public int featureLevel() {
            if (partition.hasAttachedSegments()) {
                return FeatureLevel.OWNERSHIP;
            }
            if (partition.removedHoles() > 0
                    || partition.segments().stream().anyMatch(SegmentMetadata::isMergeOnly)) {
                return FeatureLevel.SAFEGUARDS;
            }
            return partition.compaction().isEmpty()
                            && partition.transactions().isEmpty()
                            && partition.segments().stream()
                                    .allMatch(
                                            one -> one.loss() == Loss.NONE && one.generation() == 0)
                    ? FeatureLevel.OPERATIONS
                    : FeatureLevel.RECOVERY;
        }
    }

    /**
     * Turns all staged partitions into topics at once.
     *
     * @param partitions the number of partitions in the backup
     * @param lostSegments the number of segments that the backup lacks; the command is refused if
     *     more are lost, as happens when nodes are replaced during the restore
     */
    record FinishRestore(String backupId, int partitions, int lostSegments)
            implements OperationsCommand, RestoreCommand {
        public FinishRestore {
            Objects.requireNonNull(backupId, "backupId");
        }
    }
}
