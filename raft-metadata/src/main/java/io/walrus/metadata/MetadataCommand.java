package io.walrus.metadata;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A conditional change to the state of the cluster.
 *
 * <p>Every command is idempotent. Commands do not read a clock or know which nodes are live; the
 * proposer chooses the nodes in advance.
 *
 * <p>Commands are grouped by subject: {@link OfNodes}, {@link OfTopics}, {@link OfCursors}, {@link
 * OfSegments}, {@link RestoreCommand}, {@link ChangeAccess} and {@link TieringCommand}.
 */
public sealed interface MetadataCommand
        permits MetadataCommand.OfNodes,
                MetadataCommand.OfTopics,
                MetadataCommand.OfCursors,
                MetadataCommand.OfSegments,
                MetadataCommand.UseFeatureLevel,
                MetadataCommand.Barrier,
                MetadataCommand.OfRecords,
                MetadataCommand.OfLaterLevels,
                MetadataCommand.Internal,
                ChangeAccess,
                FoldCommand,
                MergeUploaded,
                TieringCommand,
                RestoreCommand {

    /**
     * Returns the name of the only topic that this command can change, apart from that topic's
     * groups and partitions. Returns empty if the command is not about a single topic.
     */
    default Optional<String> about() {
        return Optional.empty();
    }

    /**
     * Returns the {@link FeatureLevel} that a member must support to apply this command, including
     * its arguments.
     */
    default int featureLevel() {
        return FeatureLevel.FIRST;
    }

    /** A command whose type is not part of the API. Programs must not implement this. */
    non-sealed interface Internal extends MetadataCommand {
        @Override
        int featureLevel();
    }

    /** A change to the cluster's identity or to one of its nodes. */
    sealed interface OfNodes extends MetadataCommand
            permits FoundCluster,
                    RegisterNode,
                    RemoveNode,
                    RetireNode,
                    ExpelNode,
                    DrainNode,
                    UndrainNode,
                    SetKafkaAddress,
                    SetListeners,
                    OperationsCommand.SetNodeTraits {}

    /** A command that creates, deletes or configures a topic or its partitions. */
    sealed interface OfTopics extends MetadataCommand
            permits CreateTopic,
                    DeleteTopic,
                    SetReads,
                    SetReplicas,
                    SetRetention,
                    PartitionCommand,
                    PatchProducers,
                    WithinShare {}

    /** A change to a topic's shared cursor or to a named one. */
    sealed interface OfCursors extends MetadataCommand
            permits CheckpointCursor,
                    DelegationCommand,
                    CommitCursor,
                    MoveCursor,
                    OperationsCommand.DeleteCursor {}

    /** A change to the state or the replicas of a segment, or its removal. */
    sealed interface OfSegments extends MetadataCommand
            permits RollOver,
                    TransactionChange,
                    BeginSeal,
                    CompleteSeal,
                    SealReplicated,
                    SealWithSize,
                    UseSegment,
                    OpenSegmentsCommand,
                    ChangeReplica,
                    OperationsCommand.DropReplica,
                    RestoreSegment,
                    GiveUpSegment,
                    CompactionCommand,
                    InGeneration,
                    RemoveWithHoles,
                    RemoveSegments {}

    /**
     * Founds the cluster. This is the first command of the first node, and any repetition must name
     * the same cluster id.
     */
    record FoundCluster(String clusterId, int replicationFactor, int ackQuorum) implements OfNodes {
        public FoundCluster {
            Objects.requireNonNull(clusterId, "clusterId");
            if (ackQuorum < 1 || ackQuorum > replicationFactor) {
                throw new IllegalArgumentException(
                        "ackQuorum must be between 1 and replicationFactor, got "
                                + ackQuorum
                                + " and "
                                + replicationFactor);
            }
        }

        @Override
        public int featureLevel() {
            return replicationFactor > 1 ? FeatureLevel.REPLICAS : FeatureLevel.FIRST;
        }
    }

    /**
     * Adds a node, or updates its addresses and boot.
     *
     * @param node the node's current details
     * @param replacedStore the store that the node replaces, or empty; if another store holds the
     *     node id, the command is refused unless that store is named here
     */
    record RegisterNode(NodeMetadata node, String replacedStore) implements OfNodes {
        public RegisterNode {
            Objects.requireNonNull(node, "node");
            Objects.requireNonNull(replacedStore, "replacedStore");
        }

        @Override
        public int featureLevel() {
            return node.hasMoved() ? 2 : FeatureLevel.FIRST;
        }
    }

    /**
     * Removes a node. The command is refused while the node leads an unsealed segment, unless that
     * segment is lost and the cluster uses {@link FeatureLevel#SIZES}. The node's segments continue
     * to refer to it.
     */
    record RemoveNode(int nodeId, String storeId) implements OfNodes {
        public RemoveNode {
            Objects.requireNonNull(storeId, "storeId");
        }
    }

    /**
     * Removes a node that is no longer needed. The command is refused in the same cases as {@link
     * RemoveNode}, and also while the node holds entries that no other node has. The proposer
     * cannot check this safely, because an entry could be acknowledged and its segment sealed after
     * the check.
     */
    record RetireNode(int nodeId, String storeId) implements OfNodes {
        public RetireNode {
            Objects.requireNonNull(storeId, "storeId");
        }
    }

    /**
     * Removes a node that is permanently down, unless it leads an open segment. At {@link
     * FeatureLevel#RECOVERY}, this and {@link RemoveNode} give up what only its store has.
     */
    record ExpelNode(int nodeId, String storeId) implements OfNodes {
        public ExpelNode {
            Objects.requireNonNull(storeId, "storeId");
        }
    }

    /**
     * Stops assigning segments to this boot of a node, whether for a new topic, a rollover or a
     * failover. The node keeps the segments that it leads until it hands them over. Any state that
     * includes this command also includes all earlier assignments.
     */
    record DrainNode(int nodeId, String storeId, long boot) implements OfNodes {
        public DrainNode {
            Objects.requireNonNull(storeId, "storeId");
        }
    }

    /** Allows segments to be assigned to this boot of a node again. */
    record UndrainNode(int nodeId, String storeId, long boot) implements OfNodes {
        public UndrainNode {
            Objects.requireNonNull(storeId, "storeId");
        }
    }

    /** Creates a topic with its first segment. An existing topic is left unchanged. */
    record CreateTopic(String name, Placement placement) implements OfTopics {
        public CreateTopic {
            Objects.requireNonNull(name, "name");
            Objects.requireNonNull(placement, "placement");
        }

        @Override
        public int featureLevel() {
            return Math.max(TopicName.featureLevel(name), placement.featureLevel());
        }

        @Override
        public Optional<String> about() {
            return Optional.of(name);
        }
    }

    /** Deletes a topic with all its partitions, provided that it still has the given id. */
    record DeleteTopic(String name, long topicId) implements OfTopics {
        public DeleteTopic {
            Objects.requireNonNull(name, "name");
        }

        @Override
        public Optional<String> about() {
            return Optional.of(name);
        }
    }

    /**
     * Atomically seals the open segment at its exact entry count and opens the next one. Only the
     * store that wrote the segment may propose this, after it has stopped appending.
     *
     * @param segment the open segment
     * @param epoch the segment's epoch
     * @param storeId the store that wrote the segment
     * @param count the exact number of entries, all of which are durable
     * @param cursor the position of the shared cursor; ignored if it is before the current
     *     checkpoint
     * @param next the placement of the next segment
     */
    record RollOver(
            SegmentId segment,
            long epoch,
            String storeId,
            long count,
            CursorPosition cursor,
            Placement next)
            implements OfSegments {
        @Override
        public int featureLevel() {
            return next.featureLevel();
        }

        public RollOver {
            Objects.requireNonNull(segment, "segment");
            Objects.requireNonNull(storeId, "storeId");
            Objects.requireNonNull(cursor, "cursor");
            Objects.requireNonNull(next, "next");
            requireCount(count);
        }

        @Override
        public Optional<String> about() {
            return Optional.of(segment.topic());
        }
    }

    /**
     * Takes the open segment away from an unresponsive leader. The segment's epoch increases, and
     * no node may append to it afterwards. An unused segment moves to {@code next} instead.
     *
     * @param segment the open segment
     * @param epoch the segment's epoch
     * @param next the placement of the next segment if it opens immediately, as it does when
     *     segments have one replica; empty if {@link CompleteSeal} opens it
     */
    record BeginSeal(SegmentId segment, long epoch, Optional<Placement> next)
            implements OfSegments {
        @Override
        public int featureLevel() {
            return levelOf(next);
        }

        public BeginSeal {
            Objects.requireNonNull(segment, "segment");
            Objects.requireNonNull(next, "next");
        }

        @Override
        public Optional<String> about() {
            return Optional.of(segment.topic());
        }
    }

    /**
     * Records the exact entry count of a sealing segment, and opens the next segment if there is
     * none yet.
     *
     * @param segment the sealing segment
     * @param epoch the segment's epoch after {@link BeginSeal}
     * @param storeId a store that held the segment
     * @param count the exact number of entries, all of which are durable
     * @param cursor the position of the shared cursor in that store; ignored if it is before the
     *     current checkpoint
     * @param next the placement of the next segment; required only if no segment is open
     */
    record CompleteSeal(
            SegmentId segment,
            long epoch,
            String storeId,
            long count,
            CursorPosition cursor,
            Optional<Placement> next)
            implements OfSegments {
        @Override
        public int featureLevel() {
            return levelOf(next);
        }

        public CompleteSeal {
            Objects.requireNonNull(segment, "segment");
            Objects.requireNonNull(storeId, "storeId");
            Objects.requireNonNull(cursor, "cursor");
            Objects.requireNonNull(next, "next");
            requireCount(count);
        }

        @Override
        public Optional<String> about() {
            return Optional.of(segment.topic());
        }
    }

    /**
     * Records the exact entry count of a segment with several replicas. It takes the place of
     * {@link RollOver} when the leader proposes it, and of {@link CompleteSeal} when the leader is
     * down. The command is refused unless a quorum has the entries.
     *
     * @param segment the open or sealing segment
     * @param epoch the segment's epoch
     * @param storeId the store that wrote the segment, or one of its replicas
     * @param count the exact number of entries
     * @param cursor the position of the shared cursor
     * @param next the placement of the next segment; required only if no segment is open
     * @param holders the stores that have durably stored and sealed all the entries
     */
    record SealReplicated(
            SegmentId segment,
            long epoch,
            String storeId,
            long count,
            CursorPosition cursor,
            Optional<Placement> next,
            List<Replica> holders)
            implements OfSegments {
        public SealReplicated {
            Objects.requireNonNull(segment, "segment");
            Objects.requireNonNull(storeId, "storeId");
            Objects.requireNonNull(cursor, "cursor");
            Objects.requireNonNull(next, "next");
            holders = List.copyOf(holders);
            requireCount(count);
        }

        @Override
        public Optional<String> about() {
            return Optional.of(segment.topic());
        }

        @Override
        public int featureLevel() {
            return FeatureLevel.REPLICAS;
        }
    }

    /**
     * Advances the checkpoint of the shared cursor. Only the leader of the open segment may propose
     * this, and the checkpoint never moves backwards.
     */
    record CheckpointCursor(SegmentId segment, long epoch, CursorPosition cursor)
            implements OfCursors {
        public CheckpointCursor {
            Objects.requireNonNull(segment, "segment");
            Objects.requireNonNull(cursor, "cursor");
        }

        @Override
        public Optional<String> about() {
            return Optional.of(segment.topic());
        }
    }

    /**
     * Creates a named cursor or moves it forward, provided that the topic still has the given id.
     * Committing the current position changes nothing.
     */
    record CommitCursor(String topic, long topicId, String name, CursorPosition place)
            implements OfCursors {
        public CommitCursor {
            Objects.requireNonNull(topic, "topic");
            Objects.requireNonNull(name, "name");
            Objects.requireNonNull(place, "place");
        }

        @Override
        public Optional<String> about() {
            return Optional.of(topic);
        }
    }

    /**
     * Moves a named cursor forward or backward, provided that the topic still has the given id. The
     * command is refused unless the cursor is at the expected position or is already at the target.
     */
    record MoveCursor(
            String topic, long topicId, String name, CursorPosition from, CursorPosition to)
            implements OfCursors {
        public MoveCursor {
            Objects.requireNonNull(topic, "topic");
            Objects.requireNonNull(name, "name");
            Objects.requireNonNull(from, "from");
            Objects.requireNonNull(to, "to");
        }

        @Override
        public Optional<String> about() {
            return Optional.of(topic);
        }
    }

    /**
     * Sets the read rule of a topic's shared cursor, provided that the topic still has the given
     * id.
     */
    record SetReads(String topic, long topicId, ReadRule rule) implements OfTopics {
        public SetReads {
            Objects.requireNonNull(topic, "topic");
            Objects.requireNonNull(rule, "rule");
        }

        @Override
        public Optional<String> about() {
            return Optional.of(topic);
        }
    }

    /**
     * Sets the target number of replicas. It applies immediately to new segments, and older
     * segments are copied in the background.
     *
     * @param topic the topic, or empty to set the cluster default
     * @param topicId the id of the topic; 0 for the cluster default
     * @param replicas 1 to {@value ClusterMetadata#REPLICAS_MAX}, or 0 to make a topic use the
     *     cluster default
     */
    record SetReplicas(String topic, long topicId, int replicas) implements OfTopics {
        public SetReplicas {
            Objects.requireNonNull(topic, "topic");
            Commands.requireReplicas(replicas);
            if (topic.isEmpty() && replicas == 0) {
                throw new IllegalArgumentException("a cluster must have at least 1 replica, got 0");
            }
        }

        @Override
        public Optional<String> about() {
            return Optional.of(topic).filter(name -> !name.isEmpty());
        }

        @Override
        public int featureLevel() {
            return FeatureLevel.REPLICAS;
        }
    }

    /**
     * Records that a store now has all the entries of a sealed segment, or no longer has them. The
     * command is refused if no other store has them.
     *
     * @param holds true to add the replica, false to remove it
     */
    record ChangeReplica(SegmentId segment, long topicId, Replica replica, boolean holds)
            implements OfSegments {
        public ChangeReplica {
            Objects.requireNonNull(segment, "segment");
            Objects.requireNonNull(replica, "replica");
        }

        @Override
        public Optional<String> about() {
            return Optional.of(segment.topic());
        }

        @Override
        public int featureLevel() {
            return FeatureLevel.REPLICAS;
        }
    }

    /**
     * A store has found all entries of a sealed segment in its log, as after a restore from a
     * backup. Unlike {@link ChangeReplica}, it needs no other store that has them.
     */
    record RestoreSegment(SegmentId segment, long topicId, Replica replica) implements OfSegments {
        public RestoreSegment {
            Objects.requireNonNull(segment, "segment");
            Objects.requireNonNull(replica, "replica");
        }

        @Override
        public Optional<String> about() {
            return Optional.of(segment.topic());
        }

        @Override
        public int featureLevel() {
            return FeatureLevel.RESTORE;
        }
    }

    /**
     * Sets a retention rule. This command does not itself remove any segments.
     *
     * @param topic the topic, or empty to set the cluster default
     * @param topicId the id of the topic; 0 for the cluster default
     * @param rule the rule, or empty to make a topic use the cluster default
     */
    record SetRetention(String topic, long topicId, Optional<RetentionRule> rule)
            implements OfTopics {
        public SetRetention {
            Objects.requireNonNull(topic, "topic");
            Objects.requireNonNull(rule, "rule");
        }

        @Override
        public Optional<String> about() {
            return Optional.of(topic).filter(name -> !name.isEmpty());
        }

        @Override
        public int featureLevel() {
            return FeatureLevel.RETENTION;
        }
    }

    /**
     * Permanently removes the oldest segments of the topic with the given id. The command is
     * refused if the topic's rule has changed, or if the rule keeps unread entries and a named
     * cursor still needs them. It is also refused if one of the segments is not sealed, unless that
     * segment is lost and the cluster uses {@link FeatureLevel#SIZES}.
     *
     * @param before the first segment to keep; if it was merged, all of the merged segment stays
     * @param rule the retention rule on which the removal is based
     */
    record RemoveSegments(String topic, long topicId, int before, RetentionRule rule)
            implements OfSegments {
        public RemoveSegments {
            Objects.requireNonNull(topic, "topic");
            Objects.requireNonNull(rule, "rule");
        }

        @Override
        public Optional<String> about() {
            return Optional.of(topic);
        }

        @Override
        public int featureLevel() {
            return FeatureLevel.RETENTION;
        }
    }

    /**
     * Removes segments in which a reader has only holes left, and sets the topic's {@link
     * TopicMetadata#removedHoles}.
     *
     * @param holesFrom the topic offset from which the removed segments have no entries
     */
    record RemoveWithHoles(RemoveSegments removal, long holesFrom) implements OfSegments {
        public RemoveWithHoles {
            Objects.requireNonNull(removal, "removal");
        }

        @Override
        public Optional<String> about() {
            return removal.about();
        }

        @Override
        public int featureLevel() {
            return FeatureLevel.SAFEGUARDS;
        }
    }

    /**
     * Applies a seal and records the size of its segment, so that retention can judge the segment
     * without reading a replica.
     *
     * @param seal a {@link RollOver}, {@link CompleteSeal} or {@link SealReplicated} of {@code
     *     segment}
     */
    record SealWithSize(MetadataCommand seal, SegmentId segment, SegmentSize size)
            implements OfSegments {

        public SealWithSize {
            Objects.requireNonNull(seal, "seal");
            Objects.requireNonNull(segment, "segment");
            Objects.requireNonNull(size, "size");
            if (!seal.about().equals(Optional.of(segment.topic()))) {
                throw new IllegalArgumentException(
                        "expected a seal of " + segment + ", found " + seal);
            }
        }

        /** Adds the size to a seal, if there is one. */
        public static MetadataCommand of(
                MetadataCommand seal, SegmentId segment, Optional<SegmentSize> size) {
            return size.isPresent() ? new SealWithSize(seal, segment, size.get()) : seal;
        }

        @Override
        public Optional<String> about() {
            return seal.about();
        }

        @Override
        public int featureLevel() {
            return FeatureLevel.SIZES;
        }
    }

    /** Makes the cluster use a {@link FeatureLevel}, and changes nothing else. */
    record UseFeatureLevel(int level) implements MetadataCommand {

        public UseFeatureLevel {
            if (level < FeatureLevel.SIZES || level > FeatureLevel.NEWEST) {
                throw new IllegalArgumentException(
                        "expected a feature level from %d to %d, found %d"
                                .formatted(FeatureLevel.SIZES, FeatureLevel.NEWEST, level));
            }
        }

        @Override
        public int featureLevel() {
            return level;
        }
    }

    /** Changes nothing. A proposer that sees it applied has also seen every earlier command. */
    record Barrier() implements MetadataCommand {}

    /** A command that requires {@link FeatureLevel#RECORDS}. */
    sealed interface OfRecords extends MetadataCommand permits PartitionCommand, SetKafkaAddress {
        @Override
        default int featureLevel() {
            return FeatureLevel.RECORDS;
        }
    }

    /** Remains only because it is part of the released API. Use the type of the subject instead. */
    sealed interface OfLaterLevels extends MetadataCommand permits UseSegment, OperationsCommand {}

    /**
     * The leader and the replicas of a new segment.
     *
     * @param leader the node that writes the segment
     * @param replicas all nodes that hold a replica, including the leader
     */
    record Placement(int leader, List<Integer> replicas) {
        public Placement {
            replicas = List.copyOf(replicas);
        }

        /** Returns a placement in which the leader holds the only replica. */
        public static Placement single(int leader) {
            return new Placement(leader, List.of(leader));
        }

        int featureLevel() {
            return replicas.size() > 1 ? FeatureLevel.REPLICAS : FeatureLevel.FIRST;
        }
    }

    private static int levelOf(Optional<Placement> next) {
        return next.map(Placement::featureLevel).orElse(FeatureLevel.FIRST);
    }

    private static void requireCount(long count) {
        if (count < 0) {
            throw new IllegalArgumentException(
                    "a segment's count must not be negative, got " + count);
        }
    }
}
