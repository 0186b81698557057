package io.walrus.metadata.lease;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.BeginSeal;
import io.walrus.metadata.MetadataCommand.ExpelNode;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.OpenSegmentsCommand;
import io.walrus.metadata.OpenSegmentsCommand.Move;
import io.walrus.metadata.OpenSegmentsCommand.TakeOver;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.Proposal;
import io.walrus.metadata.ProposalId;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.ReplicaPlacement;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The decisions of the metadata leader about leases: which node gets one, which open segments move
 * away from a node whose lease has expired, and which proposals must wait for a lease to expire.
 *
 * <p>Not thread-safe, except for {@link #starved}. It does no I/O, and times come in as arguments.
 */
public final class Takeovers {

    private static final System.Logger LOG = System.getLogger(Takeovers.class.getName());
    private static final int SEALS_AT_ONCE = 64;

    /** These take a few Raft entries, and end long before a proposal times out. */
    private static final int BATCHED_SEALS_AT_ONCE = 4_096;

    private final LeaseTable leases;
    private final Consumer<MetadataCommand> propose;

    /** The partitions that have a proposal in flight. */
    private final Set<String> sealing = new HashSet<>();

    private final SilentNodes silent = new SilentNodes();

    /** The nodes that get no lease until the outcome of a proposal is known. */
    private final Map<ProposalId, Integer> fencedFor = new HashMap<>();

    private volatile Set<Integer> starved = Set.of();

    /** The members at the last check that found no open segment on a lost store. */
    private @Nullable SortedMap<Integer, NodeMetadata> nodesWithoutLoss;

    /**
     * @param propose proposes one or many seals, and calls {@link #sealEnded} later
     */
    public Takeovers(LeaseTable leases, Consumer<MetadataCommand> propose) {
        this.leases = leases;
        this.propose = propose;
    }

    /** Forgets the previous term. Any node may hold a lease, counted from now. */
    public void beginTerm(long nowNanos) {
        leases.takeOver(nowNanos);
        sealing.clear();
        fencedFor.clear();
        nodesWithoutLoss = null;
        silent.forget();
    }

    /** This node does not lead, so it need not track changes. */
    public void endTerm() {
        sealing.clear();
        silent.forget();
    }

    public void onChange(ViewChange change) {
        silent.onChange(change);
    }

    /**
     * Sets the nodes that have too little CPU time to hand over their segments. Their leases are
     * not renewed until they are drained and lead nothing, so they fail over like silent nodes.
     */
    public void starved(Set<Integer> nodes) {
        starved = nodes;
    }

    /** Proposes seals for nodes without a lease; call it once per heartbeat period. */
    public void tick(ClusterMetadata view, long nowNanos) {
        for (int nodeId : view.nodes().keySet()) {
            takeOverFrom(view, nodeId, nowNanos);
        }
        silent.allLooked();
        takeOverFromLostStores(view, nowNanos);
    }

    /** The proposal of a seal has ended, with any outcome. */
    public void sealEnded(MetadataCommand command) {
        if (command instanceof TakeOver many) {
            many.partitions().forEach(sealing::remove);
        } else {
            command.about().ifPresent(sealing::remove);
        }
    }

    /** The nodes that may be given new segments: they hold a lease and are not draining. */
    public SortedSet<Integer> live(ClusterMetadata view, long nowNanos) {
        SortedSet<Integer> live = leases.live(view.nodes().keySet(), nowNanos);
        live.removeAll(view.draining());
        return live;
    }

    /**
     * Refuses a proposal that takes something from a node which may hold a lease. If that lease has
     * expired, the node gets no new one until {@link #decided}: from then on its own view shows
     * what it has lost.
     *
     * @param isKnownThere whether a registering node is at the address where its store is known
     */
    public Optional<Outcome> admit(
            Proposal proposal,
            ClusterMetadata view,
            Predicate<NodeMetadata> isKnownThere,
            boolean leads,
            long nowNanos) {
        OptionalInt victim = victimOf(proposal, view, isKnownThere);
        if (victim.isEmpty()) {
            return Optional.empty();
        }
        if (!leads || !leases.fence(victim.getAsInt(), nowNanos)) {
            return Optional.of(stillAlive(proposal, victim.getAsInt()));
        }
        fencedFor.put(proposal.id(), victim.getAsInt());
        return Optional.empty();
    }

    /** The outcome of an admitted proposal is known. */
    public void decided(ProposalId proposal) {
        fencedFor.remove(proposal);
    }

    /** The node that loses something by the proposal without having asked for it. */
    private static OptionalInt victimOf(
            Proposal proposal, ClusterMetadata view, Predicate<NodeMetadata> isKnownThere) {
        if (proposal.command() instanceof BeginSeal begin) {
            Optional<SegmentMetadata> segment = view.segment(begin.segment());
            boolean takesAway =
                    segment.isPresent()
                            && segment.get().leaderNode() != proposal.id().nodeId()
                            && !segment.get().isLeaderLost(view);
            return takesAway ? OptionalInt.of(segment.get().leaderNode()) : OptionalInt.empty();
        }
        if (proposal.command() instanceof TakeOver takeOver) {
            return OptionalInt.of(takeOver.nodeId());
        }
        if (proposal.command() instanceof RegisterNode register) {
            Optional<NodeMetadata> before = view.node(register.node().id());
            boolean replaces =
                    before.isPresent()
                            && (!before.get().storeId().equals(register.node().storeId())
                                    || !isKnownThere.test(register.node()));
            return replaces ? OptionalInt.of(before.get().id()) : OptionalInt.empty();
        }
        if (proposal.command() instanceof ExpelNode expel
                && view.node(expel.nodeId()).isPresent()) {
            return OptionalInt.of(expel.nodeId());
        }
        return OptionalInt.empty();
    }

    private static Outcome stillAlive(Proposal proposal, int victim) {
        RefusalCode code =
                proposal.command() instanceof MetadataCommand.OfSegments
                        ? RefusalCode.LEASE_HELD
                        : RefusalCode.NODE_ALIVE;
        return new Outcome.Refused(
                code,
                "node " + victim + " to hold no lease",
                "that it may still hold one; stop it, or wait until its lease has expired");
    }

    private void takeOverFrom(ClusterMetadata view, int nodeId, long nowNanos) {
        boolean isStarved = starved.contains(nodeId);
        boolean isWithheld =
                isStarved && !(view.isDraining(nodeId) && silent.ledBy(nodeId, view).isEmpty());
        if (leases.withhold(nodeId, isWithheld) && isWithheld) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "Node {0} works too slowly to hand over its topics, so its lease is not renewed",
                    nodeId);
        }
        // A node that is heard keeps its segments, since only the renewal of its lease is late.
        boolean isSilent = isWithheld || leases.isSilent(nodeId, nowNanos);
        if (!isSilent && !isStarved) {
            silent.isBack(nodeId);
        }
        if (leases.mayHold(nodeId, nowNanos)) {
            return;
        }
        List<BeginSeal> seals =
                isSilent
                        ? seals(view, nodeId, nowNanos, silent.ledBy(nodeId, view), segment -> true)
                        : List.of();
        fencedFor.keySet().removeIf(id -> view.outcomeOf(id).isPresent());
        if (seals.isEmpty()) {
            if (!fencedFor.containsValue(nodeId)) {
                leases.unfence(nodeId);
            }
            return;
        }
        if (!leases.isFenced(nodeId)) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "Node {0} has not renewed its lease. Moving its open segments to"
                            + " other nodes",
                    nodeId);
        }
        if (view.featureLevel() < FeatureLevel.RECOVERY) {
            seals.forEach(this::seal);
            return;
        }
        for (int from = 0; from < seals.size(); from += OpenSegmentsCommand.SEGMENTS_MAX) {
            int to = Math.min(seals.size(), from + OpenSegmentsCommand.SEGMENTS_MAX);
            sealTogether(nodeId, seals.subList(from, to));
        }
    }

    private void sealTogether(int nodeId, List<BeginSeal> seals) {
        Map<Placement, SortedMap<String, Long>> epochs = new LinkedHashMap<>();
        for (BeginSeal seal : seals) {
            sealing.add(seal.segment().topic());
            epochs.computeIfAbsent(seal.next().orElseThrow(), next -> new TreeMap<>())
                    .put(seal.segment().topic(), seal.epoch());
        }
        List<Move> moves = new ArrayList<>();
        epochs.forEach((next, some) -> moves.add(new Move(next, some)));
        propose.accept(new TakeOver(nodeId, moves));
    }

    /**
     * A store was checked for a lease when it was replaced, and can never come back, so its open
     * segments move without waiting. Only a change of the members can lose a store.
     */
    @SuppressWarnings("ReferenceEquality") // An unchanged map is the same object.
    private void takeOverFromLostStores(ClusterMetadata view, long nowNanos) {
        if (view.nodes() == nodesWithoutLoss) {
            return;
        }
        List<BeginSeal> seals =
                seals(
                        view,
                        0,
                        nowNanos,
                        view.topics().values(),
                        segment -> segment.isLeaderLost(view));
        boolean isClean = seals.isEmpty() && sealing.isEmpty();
        nodesWithoutLoss = isClean && !live(view, nowNanos).isEmpty() ? view.nodes() : null;
        seals.forEach(this::seal);
    }

    private List<BeginSeal> seals(
            ClusterMetadata view,
            int except,
            long nowNanos,
            Collection<TopicMetadata> topics,
            Predicate<SegmentMetadata> which) {
        SortedSet<Integer> live = live(view, nowNanos);
        live.remove(except);
        List<BeginSeal> seals = new ArrayList<>();
        var successors = new Successors();
        int sealsMax =
                view.featureLevel() >= FeatureLevel.BATCHES ? BATCHED_SEALS_AT_ONCE : SEALS_AT_ONCE;
        for (TopicMetadata topic : topics) {
            if (live.isEmpty() || sealing.size() + seals.size() >= sealsMax) {
                break;
            }
            Optional<SegmentMetadata> open = topic.openSegment().filter(which);
            if (open.isEmpty()) {
                continue;
            }
            SegmentId id = new SegmentId(topic.name(), open.get().number());
            if (!sealing.contains(topic.name())) {
                int next = successors.choose(view, topic, live).orElseThrow();
                Placement placement = ReplicaPlacement.next(view, topic, next, live);
                seals.add(new BeginSeal(id, open.get().epoch(), Optional.of(placement)));
            }
        }
        return seals;
    }

    private void seal(BeginSeal begin) {
        sealing.add(begin.segment().topic());
        propose.accept(begin);
    }
}
