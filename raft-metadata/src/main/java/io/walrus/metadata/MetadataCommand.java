package io.walrus.metadata;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A change of the cluster's state, conditional on what it expects to find.
 *
 * <p>Every command may be applied twice without harm. None of them reads a clock or knows who is
 * alive: whoever proposes has chosen the nodes.
 */
public sealed interface MetadataCommand {

    /**
     * Name of the one topic that it can change, its groups aside; empty if it is about nodes, or
     * about nothing.
     */
    default Optional<String> about() {
        return Optional.empty();
    }

    /** The {@link FeatureLevel} that a member needs to understand it, with all that it carries. */
    default int featureLevel() {
        return FeatureLevel.FIRST;
    }

    /**
     * Founds the cluster: the first command of its first node. Every further one must name the same
     * cluster id.
     */
    record FoundCluster(String clusterId, int replicationFactor, int ackQuorum)
            implements MetadataCommand {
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
     * Adds a node or refreshes its addresses and boot.
     *
     * @param node the node as it is now
     * @param replacedStore the store it replaces, or empty: a node id held by another store is
     *     refused unless it is named here
     */
    record RegisterNode(NodeMetadata node, String replacedStore) implements MetadataCommand {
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
     * Forgets a node; refused while it leads a segment that is not sealed, unless that is lost and
     * the cluster uses {@link FeatureLevel#SIZES}. Its segments keep naming it.
     */
    record RemoveNode(int nodeId, String storeId) implements MetadataCommand {
        public RemoveNode {
            Objects.requireNonNull(storeId, "storeId");
        }
    }

    /**
     * Forgets a node that is not needed: refused as {@link RemoveNode} is, and while the node holds
     * entries that no other node has. Whoever looked before it asked may have looked too early: an
     * entry may have been acknowledged and its segment sealed meanwhile.
     */
    record RetireNode(int nodeId, String storeId) implements MetadataCommand {
        public RetireNode {
            Objects.requireNonNull(storeId, "storeId");
        }
    }

    /**
     * Forgets a node that is gone for good, and gives up what only its store knows; refused while
     * it leads an open segment. Its segments keep naming it; those that were being sealed stay
     * without a count unless that store comes back.
     */
    record ExpelNode(int nodeId, String storeId) implements MetadataCommand {
        public ExpelNode {
            Objects.requireNonNull(storeId, "storeId");
        }
    }

    /**
     * From here on that boot of a node is given nothing new: no topic, no next segment, no segment
     * of a node that is gone. What it leads stays with it until it hands it over. Everything that
     * it was given before is in every state that has this command.
     */
    record DrainNode(int nodeId, String storeId, long boot) implements MetadataCommand {
        public DrainNode {
            Objects.requireNonNull(storeId, "storeId");
        }
    }

    /** That boot of a node may be given segments again. */
    record UndrainNode(int nodeId, String storeId, long boot) implements MetadataCommand {
        public UndrainNode {
            Objects.requireNonNull(storeId, "storeId");
        }
    }

    /** Adds a topic with its first segment; a topic that exists is left as it is. */
    record CreateTopic(String name, Placement placement) implements MetadataCommand {
        public CreateTopic {
            Objects.requireNonNull(name, "name");
            Objects.requireNonNull(placement, "placement");
        }

        @Override
        public int featureLevel() {
            return GroupTopic.isOne(name) ? FeatureLevel.GROUPS : placement.featureLevel();
        }

        @Override
        public Optional<String> about() {
            return Optional.of(name);
        }
    }

    /** Removes a topic, if it still is the one of that id. */
    record DeleteTopic(String name, long topicId) implements MetadataCommand {
        public DeleteTopic {
            Objects.requireNonNull(name, "name");
        }

        @Override
        public Optional<String> about() {
            return Optional.of(name);
        }
    }

    /**
     * Seals the open segment at its exact count and opens the next one, in one step. Only the store
     * that wrote it may say so, after it stopped appending.
     *
     * @param segment the open segment
     * @param epoch its epoch
     * @param storeId the store that wrote it
     * @param count its exact number of entries, durable
     * @param cursor where the shared cursor stands; a place behind the state's checkpoint changes
     *     nothing
     * @param next who writes the next segment
     */
    record RollOver(
            SegmentId segment,
            long epoch,
            String storeId,
            long count,
            CursorPosition cursor,
            Placement next)
            implements MetadataCommand {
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
     * Takes the open segment away from a leader that does not answer: its epoch grows and nobody
     * may append any more.
     *
     * @param segment the open segment
     * @param epoch its epoch
     * @param next who writes the next segment at once (one copy per segment); empty if {@link
     *     CompleteSeal} opens it
     */
    record BeginSeal(SegmentId segment, long epoch, Optional<Placement> next)
            implements MetadataCommand {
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
     * Gives a sealing segment its exact count, and opens the next one if there is none yet.
     *
     * @param segment the sealing segment
     * @param epoch its epoch, as {@link BeginSeal} left it
     * @param storeId a store that held it
     * @param count its exact number of entries, durable
     * @param cursor where that store's shared cursor stands; a place behind the state's checkpoint
     *     changes nothing
     * @param next who writes the next segment, needed only if none is open
     */
    record CompleteSeal(
            SegmentId segment,
            long epoch,
            String storeId,
            long count,
            CursorPosition cursor,
            Optional<Placement> next)
            implements MetadataCommand {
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
     * Gives a segment with several replicas its exact count: what {@link RollOver} does for its
     * leader, and {@link CompleteSeal} where that is gone. Refused unless a quorum has the entries.
     *
     * @param segment the open or sealing segment
     * @param epoch its epoch
     * @param storeId the store that wrote it, or one that took its entries
     * @param count its exact number of entries
     * @param cursor where the shared cursor stands
     * @param next who writes the next segment, needed only if none is open
     * @param holders the stores that have all its entries, durable and sealed
     */
    record SealReplicated(
            SegmentId segment,
            long epoch,
            String storeId,
            long count,
            CursorPosition cursor,
            Optional<Placement> next,
            List<Replica> holders)
            implements MetadataCommand {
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
     * Moves the checkpoint of the shared cursor on; only the leader of the open segment says so,
     * and never backwards.
     */
    record CheckpointCursor(SegmentId segment, long epoch, CursorPosition cursor)
            implements MetadataCommand {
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
     * Moves a named cursor of the topic with that id forward, or makes it; the same place again
     * changes nothing.
     */
    record CommitCursor(String topic, long topicId, String name, CursorPosition place)
            implements MetadataCommand {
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
     * Moves a named cursor of the topic with that id from one place to another, back as well:
     * refused unless it stands at the one or, as after the same command, at the other already.
     */
    record MoveCursor(
            String topic, long topicId, String name, CursorPosition from, CursorPosition to)
            implements MetadataCommand {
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

    /** Sets what the shared cursor of the topic with that id promises; the same again is fine. */
    record SetReads(String topic, long topicId, ReadRule rule) implements MetadataCommand {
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
     * Sets how many replicas segments are to have, from the next one on; older ones are copied in
     * the background.
     *
     * @param topic the topic, or empty for all topics that say nothing themselves
     * @param topicId the id of the topic; 0 without one
     * @param replicas 1 to {@value ClusterMetadata#REPLICAS_MAX}; 0 for a topic: as many as the
     *     cluster says
     */
    record SetReplicas(String topic, long topicId, int replicas) implements MetadataCommand {
        public SetReplicas {
            Objects.requireNonNull(topic, "topic");
            requireReplicas(replicas);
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
     * A store has got all entries of a sealed segment, or has them no more. Refused if nobody else
     * has them.
     *
     * @param holds whether it has them from now on
     */
    record ChangeReplica(SegmentId segment, long topicId, Replica replica, boolean holds)
            implements MetadataCommand {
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
    record RestoreSegment(SegmentId segment, long topicId, Replica replica)
            implements MetadataCommand {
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
     * Sets how much is kept; nothing is removed by that alone.
     *
     * @param topic the topic, or empty for all topics that say nothing themselves
     * @param topicId the id of the topic; 0 without one
     * @param rule the rule; empty for a topic: what the cluster says
     */
    record SetRetention(String topic, long topicId, Optional<RetentionRule> rule)
            implements MetadataCommand {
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
     * Permanently removes the oldest segments of the topic with that id. Refused if one of them is
     * not sealed, unless it is lost and the cluster uses {@link FeatureLevel#SIZES}; if the topic's
     * rule has changed; or if the rule keeps unread entries and a named cursor needs them.
     *
     * @param before the first segment that stays
     * @param rule the rule from which this follows
     */
    record RemoveSegments(String topic, long topicId, int before, RetentionRule rule)
            implements MetadataCommand {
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
     * Applies a seal and records the size of its segment, so that retention can judge the segment
     * without reading a replica.
     *
     * @param seal a {@link RollOver}, {@link CompleteSeal} or {@link SealReplicated} of {@code
     *     segment}
     */
    record SealWithSize(MetadataCommand seal, SegmentId segment, SegmentSize size)
            implements MetadataCommand {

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

    /** Changes nothing; a proposer that sees it applied has seen everything before it. */
    record Barrier() implements MetadataCommand {}

    /**
     * Who writes a new segment and who holds copies of it.
     *
     * @param leader the writing node
     * @param replicas all nodes that hold a copy, the leader included
     */
    record Placement(int leader, List<Integer> replicas) {
        public Placement {
            replicas = List.copyOf(replicas);
        }

        /** One copy, on its leader. */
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

    private static void requireReplicas(int replicas) {
        if (replicas < 0 || replicas > ClusterMetadata.REPLICAS_MAX) {
            throw new IllegalArgumentException(
                    "expected 1 to "
                            + ClusterMetadata.REPLICAS_MAX
                            + " replicas, or 0 for the cluster's number, found "
                            + replicas);
        }
    }

    private static void requireCount(long count) {
        if (count < 0) {
            throw new IllegalArgumentException(
                    "a segment's count must not be negative, got " + count);
        }
    }
}
