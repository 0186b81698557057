package io.walrus.metadata;

import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;

/**
 * What the cluster knows about one segment.
 *
 * @param number the segment's number in its topic, from 1
 * @param baseOffset topic offset of its first entry; empty while an earlier segment's count is
 *     unknown
 * @param state open, sealing or sealed
 * @param epoch fencing number; grows along a topic and never goes back
 * @param leaderNode the one node that may write it, for its whole life
 * @param leaderStore the store (data directory) of that node when the segment was opened
 * @param leaderBoot the boot of that store when the segment was opened: a restarted leader never
 *     resumes
 * @param replicas the nodes that hold a copy, the leader included
 * @param count exact number of entries; present if and only if sealed
 * @param stores the store of each replica, in the same order; empty if only the leader's store has
 *     the entries
 * @param size what was recorded with the seal; empty before that, and if the cluster or the sealing
 *     node could not record it
 */
public record SegmentMetadata(
        int number,
        OptionalLong baseOffset,
        SegmentState state,
        long epoch,
        int leaderNode,
        String leaderStore,
        long leaderBoot,
        List<Integer> replicas,
        OptionalLong count,
        List<String> stores,
        Optional<SegmentSize> size) {

    public SegmentMetadata {
        Objects.requireNonNull(size, "size");
        Objects.requireNonNull(baseOffset, "baseOffset");
        Objects.requireNonNull(leaderStore, "leaderStore");
        replicas = List.copyOf(replicas);
        stores = List.copyOf(stores);
        if (!stores.isEmpty() && stores.size() != replicas.size()) {
            throw new IllegalArgumentException(
                    "expected a store for each of " + replicas + ", found " + stores);
        }
        if (count.isPresent() != (state == SegmentState.SEALED)) {
            throw new IllegalArgumentException(
                    "a segment must have a count if and only if it is sealed, got "
                            + state
                            + " with "
                            + count);
        }
    }

    /** A segment without a recorded size. */
    public SegmentMetadata(
            int number,
            OptionalLong baseOffset,
            SegmentState state,
            long epoch,
            int leaderNode,
            String leaderStore,
            long leaderBoot,
            List<Integer> replicas,
            OptionalLong count,
            List<String> stores) {
        this(
                number,
                baseOffset,
                state,
                epoch,
                leaderNode,
                leaderStore,
                leaderBoot,
                replicas,
                count,
                stores,
                Optional.empty());
    }

    /** A segment that only the leader's store has. */
    public SegmentMetadata(
            int number,
            OptionalLong baseOffset,
            SegmentState state,
            long epoch,
            int leaderNode,
            String leaderStore,
            long leaderBoot,
            List<Integer> replicas,
            OptionalLong count) {
        this(
                number,
                baseOffset,
                state,
                epoch,
                leaderNode,
                leaderStore,
                leaderBoot,
                replicas,
                count,
                List.of());
    }

    /** Topic offset behind the last entry; empty unless sealed with a known base. */
    public OptionalLong endOffset() {
        return baseOffset.isPresent() && count.isPresent()
                ? OptionalLong.of(baseOffset.getAsLong() + count.getAsLong())
                : OptionalLong.empty();
    }

    /** Whether more than one store takes its entries, or has them. */
    public boolean isReplicated() {
        return !stores.isEmpty();
    }

    /** On how many replicas an entry must be before it is acknowledged. */
    public int ackQuorum() {
        return isReplicated() ? replicas.size() / 2 + 1 : 1;
    }

    /** How many replicas must answer so that each acknowledged entry is on one of them. */
    public int answersNeeded() {
        return isReplicated() ? replicas.size() - ackQuorum() + 1 : 1;
    }

    /** The store with which that node is a replica; empty if it is none. */
    public Optional<String> storeOf(int nodeId) {
        if (!isReplicated()) {
            return nodeId == leaderNode ? Optional.of(leaderStore) : Optional.empty();
        }
        int at = replicas.indexOf(nodeId);
        return at < 0 ? Optional.empty() : Optional.of(stores.get(at));
    }

    /** Whether that store of that node takes its entries, or has them. */
    public boolean isAt(int nodeId, String storeId) {
        return storeOf(nodeId).filter(storeId::equals).isPresent();
    }

    /**
     * The members that still have the store with which they became a replica. All of them have all
     * entries of a sealed segment.
     */
    public List<Integer> holders(ClusterMetadata view) {
        return (isReplicated() ? replicas : List.of(leaderNode))
                .stream().filter(node -> isHeldBy(node, view)).toList();
    }

    private boolean isHeldBy(int nodeId, ClusterMetadata view) {
        return view.node(nodeId).filter(node -> isAt(nodeId, node.storeId())).isPresent();
    }

    /** Whether the store that wrote it is out of the cluster for good. */
    public boolean isLeaderLost(ClusterMetadata view) {
        return view.node(leaderNode).filter(node -> node.storeId().equals(leaderStore)).isEmpty();
    }

    /**
     * Whether it may have entries that cannot be read: no store has it any more, or too few are
     * left to find all acknowledged entries of a segment that is not sealed. If the operator has
     * removed the missing nodes by force, the segment is not lost, but sealed with what the others
     * hold.
     */
    public boolean isLost(ClusterMetadata view) {
        List<Integer> holders = holders(view);
        if (isSealedEmpty() || isWholeAt(holders)) {
            return false;
        }
        return holders.isEmpty()
                || replicas.stream()
                        .anyMatch(node -> !holders.contains(node) && view.node(node).isPresent());
    }

    /** Whether it is lost without a count, so that it would never be sealed. */
    public boolean isLostUnsealed(ClusterMetadata view) {
        return state == SegmentState.SEALING && isLost(view);
    }

    /** Members of earlier releases would wait for its seal, and must not come to another result. */
    boolean mayBeGivenUp(ClusterMetadata view) {
        return view.featureLevel() >= FeatureLevel.SIZES && isLostUnsealed(view);
    }

    /**
     * Whether these replicas together have every acknowledged entry. The leader's store is enough,
     * because no entry is acknowledged without it.
     */
    public boolean isWholeAt(Collection<Integer> holders) {
        return state == SegmentState.SEALED
                ? !holders.isEmpty()
                : holders.contains(leaderNode) || holders.size() >= answersNeeded();
    }

    /** Whether it is known to have no entry, for ever: nobody needs to be asked for them. */
    public boolean isSealedEmpty() {
        return count.isPresent() && count.getAsLong() == 0;
    }

    /** Whether it may have entries that only this store of this node has. */
    public boolean isOnlyAt(int nodeId, String storeId) {
        return isAt(nodeId, storeId)
                && !isSealedEmpty()
                && replicas.stream().allMatch(replica -> replica == nodeId);
    }

    /** Whether it may have acknowledged entries that no other member's store has. */
    boolean isOnlyAt(int nodeId, String storeId, ClusterMetadata view) {
        return isAt(nodeId, storeId)
                && !isSealedEmpty()
                && !isWholeAt(holders(view).stream().filter(holder -> holder != nodeId).toList());
    }

    SegmentMetadata sealing(long newEpoch) {
        return new SegmentMetadata(
                number,
                baseOffset,
                SegmentState.SEALING,
                newEpoch,
                leaderNode,
                leaderStore,
                leaderBoot,
                replicas,
                OptionalLong.empty(),
                stores);
    }

    /** Sealed, with the stores that have all its entries. */
    SegmentMetadata sealed(long exactCount, List<Replica> holders) {
        return new SegmentMetadata(
                        number,
                        baseOffset,
                        SegmentState.SEALED,
                        epoch,
                        leaderNode,
                        leaderStore,
                        leaderBoot,
                        replicas,
                        OptionalLong.of(exactCount),
                        stores)
                .heldBy(holders);
    }

    /** With other replicas; none leaves it as it is. */
    SegmentMetadata heldBy(List<Replica> holders) {
        if (holders.isEmpty()) {
            return this;
        }
        return new SegmentMetadata(
                number,
                baseOffset,
                state,
                epoch,
                leaderNode,
                leaderStore,
                leaderBoot,
                holders.stream().map(Replica::node).toList(),
                count,
                holders.stream().map(Replica::storeId).toList(),
                size);
    }

    /** Its replicas with their stores. */
    public List<Replica> copies() {
        return isReplicated()
                ? IntStream.range(0, replicas.size())
                        .mapToObj(at -> new Replica(replicas.get(at), stores.get(at)))
                        .toList()
                : List.of(new Replica(leaderNode, leaderStore));
    }

    SegmentMetadata startingAt(OptionalLong newBaseOffset) {
        return new SegmentMetadata(
                number,
                newBaseOffset,
                state,
                epoch,
                leaderNode,
                leaderStore,
                leaderBoot,
                replicas,
                count,
                stores,
                size);
    }

    SegmentMetadata withSize(SegmentSize measured) {
        return new SegmentMetadata(
                number,
                baseOffset,
                state,
                epoch,
                leaderNode,
                leaderStore,
                leaderBoot,
                replicas,
                count,
                stores,
                Optional.of(measured));
    }
}
