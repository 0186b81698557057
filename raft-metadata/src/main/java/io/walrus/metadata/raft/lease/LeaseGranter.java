package io.walrus.metadata.raft.lease;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.LeaderRotation;
import io.walrus.metadata.MetadataCommand.BeginSeal;
import io.walrus.metadata.MetadataCommand.ExpelNode;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.Proposal;
import io.walrus.metadata.ProposalId;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.ReplicaPlacement;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseTable;
import io.walrus.metadata.lease.LeaseTerms;
import io.walrus.metadata.raft.replication.FeatureGate;
import io.walrus.metadata.raft.replication.KnownMembers;
import io.walrus.metadata.raft.replication.MetadataStateMachine;
import io.walrus.metadata.raft.replication.PublishedView;
import io.walrus.metadata.raft.replication.RaftNode;
import io.walrus.metadata.raft.replication.SingleThreadExecutor;
import io.walrus.metadata.raft.replication.StateHashes;
import io.walrus.metadata.raft.transport.PortMessages;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * What the metadata leader does beside replicating: it grants leases, and takes segments away from
 * nodes whose lease ran out.
 *
 * <p>Runs on the owning thread. A heartbeat is granted only after a majority has confirmed, later
 * than it was received, that this node leads: so any other leader was elected after that. It waits
 * a whole lease before it takes anything away, counted from its election or from when an earlier
 * leader can have granted a lease last ({@link EarlierLeaders}), and thereby waits for every lease
 * that was ever granted before it.
 */
public final class LeaseGranter {
    private static final System.Logger LOG = System.getLogger(LeaseGranter.class.getName());
    private static final long CONFIRM_NANOS_MAX = 1_000_000_000L;
    private static final int SEALS_AT_ONCE = 64;

    /** Long enough for all that a dead process had sent to be read on a busy machine. */
    private static final long TOGETHER_NANOS_MAX = 3_000_000_000L;

    private final RaftNode raftNode;
    private final EarlierLeaders earlier;
    private final FeatureGate features;
    private final KnownMembers members;
    private final MetadataStateMachine stateMachine;
    private final PublishedView published;
    private final StateHashes hashes;
    private final LongSupplier clock;
    private final SingleThreadExecutor executor;
    private final LeaseTable leases;
    private final Function<BeginSeal, CompletableFuture<Outcome>> proposeSeal;
    private final TreeMap<Integer, Long> lastIndexByNode = new TreeMap<>();
    private final Map<Integer, Long> heardNanos = new HashMap<>();
    private final Map<String, Long> claimedNanos = new HashMap<>();
    private final Set<SegmentId> sealing = new HashSet<>();

    private final SilentNodes silent = new SilentNodes();
    private final Map<ProposalId, Integer> fencedFor = new HashMap<>();
    private List<Waiting> waiting = new ArrayList<>();
    private long servedTerm = -1;
    private long confirmation;
    private boolean confirming;
    private boolean spreading;
    private SortedMap<Integer, NodeMetadata> nodesWithoutLoss;
    private long confirmingSinceNanos;

    /** A heartbeat that waits for the majority's confirmation. */
    private record Waiting(
            PortMessages.Heartbeat heartbeat,
            long receivedNanos,
            Consumer<PortMessages.HeartbeatReply> reply) {}

    public LeaseGranter(
            RaftNode raftNode,
            EarlierLeaders earlier,
            FeatureGate features,
            KnownMembers members,
            MetadataStateMachine stateMachine,
            PublishedView published,
            StateHashes hashes,
            LeaseTerms terms,
            LongSupplier clock,
            SingleThreadExecutor executor,
            Function<BeginSeal, CompletableFuture<Outcome>> proposeSeal) {
        this.raftNode = raftNode;
        this.earlier = earlier;
        this.features = features;
        this.members = members;
        this.stateMachine = stateMachine;
        this.published = published;
        this.hashes = hashes;
        this.clock = clock;
        this.executor = executor;
        this.leases = new LeaseTable(terms, clock.getAsLong());
        this.proposeSeal = proposeSeal;
        published.onChange(change -> executor.execute(() -> silent.onChange(change)));
    }

    /** A heartbeat that came in at that time of this node's clock; the answer may come later. */
    void heartbeat(
            PortMessages.Heartbeat heartbeat,
            long receivedNanos,
            Consumer<PortMessages.HeartbeatReply> reply) {
        if (!leads()) {
            reply.accept(refused("this node is not the leader"));
            return;
        }
        Optional<NodeMetadata> node = published.view().node(heartbeat.nodeId());
        boolean isRegistered =
                node.isPresent()
                        && node.get().storeId().equals(heartbeat.storeId())
                        && node.get().boot() <= heartbeat.boot();
        if (node.isEmpty() || node.get().storeId().equals(heartbeat.storeId())) {
            lastIndexByNode.put(heartbeat.nodeId(), heartbeat.lastLogIndex());
        }
        if (!isRegistered) {
            reply.accept(refused("store " + heartbeat.storeId() + " is not registered"));
            return;
        }
        heardNanos.put(heartbeat.nodeId(), receivedNanos);
        waiting.add(new Waiting(heartbeat, receivedNanos, reply));
        confirm();
    }

    /** Once a heartbeat period. */
    public void tick() {
        if (!leads()) {
            lastIndexByNode.clear();
            sealing.clear();
            silent.forget();
            List<Waiting> dropped = waiting;
            waiting = new ArrayList<>();
            dropped.forEach(w -> w.reply().accept(refused("this node leads no more")));
            return;
        }
        // An answer that never came must not silence the next ones.
        spreading = false;
        earlier.ask();
        confirm();
        ClusterMetadata view = published.view();
        long nowNanos = clock.getAsLong();
        for (int nodeId : view.nodes().keySet()) {
            takeOverFrom(view, nodeId, nowNanos);
        }
        silent.allLooked();
        takeOverFromLostStores(view, nowNanos);
    }

    /**
     * Decides about a proposal that reached the leader, and puts it into the log; empty if nobody
     * can say what becomes of it.
     *
     * <p>What takes something away from a node that may hold a lease is refused. Otherwise the node
     * is fenced, so that it gets no lease before the outcome is in the state: from there on its own
     * view shows that it lost the segment.
     */
    public CompletableFuture<Optional<Outcome>> accept(Proposal proposal) {
        Optional<Outcome> notUnderstood = features.refusalOf(proposal.command());
        if (notUnderstood.isPresent()) {
            return CompletableFuture.completedFuture(notUnderstood);
        }
        OptionalInt victim = victimOf(proposal);
        if (victim.isEmpty()) {
            return raftNode.append(proposal);
        }
        if (!leads() || !leases.fence(victim.getAsInt(), clock.getAsLong())) {
            return CompletableFuture.completedFuture(Optional.of(stillAlive(proposal, victim)));
        }
        fencedFor.put(proposal.id(), victim.getAsInt());
        CompletableFuture<Optional<Outcome>> result = raftNode.append(proposal);
        result.thenAcceptAsync(
                outcome -> outcome.ifPresent(known -> fencedFor.remove(proposal.id())), executor);
        return result;
    }

    /**
     * Something was applied here: the followers hear of it now, and not with the library's next
     * heartbeat, because the next leader of a segment waits for exactly that. One round at a time;
     * what is applied meanwhile goes with the next.
     */
    public void spread() {
        if (spreading || !leads()) {
            return;
        }
        spreading = true;
        long version = published.view().version();
        raftNode.confirmLeadership(isConfirmed -> executor.execute(() -> spreadTo(version)));
    }

    private void spreadTo(long version) {
        spreading = false;
        if (published.view().version() != version) {
            spread();
        }
    }

    /** Whether the node may still believe that it holds its lease. */
    public boolean mayHold(int nodeId) {
        return leads() && leases.mayHold(nodeId, clock.getAsLong());
    }

    /**
     * What to tell a node that asks with a member's store, but not from where that member is; empty
     * if it is the member. It is believed once the member's lease has run out. If the member is
     * still heard long after the node first asked, there are two of them, and one is a copy.
     */
    public Optional<PortMessages.JoinReply> elsewhere(NodeMetadata node) {
        KnownMembers.Claim claim = members.claimOf(node.storeId(), node.boot(), node.raftAddress());
        if (claim == KnownMembers.Claim.KNOWN) {
            return Optional.empty();
        }
        String where = members.of(node.storeId()).map(KnownMembers.Known::address).orElse("");
        if (claim == KnownMembers.Claim.COPY) {
            return Optional.of(copy(node, "was started since, at " + where));
        }
        long now = clock.getAsLong();
        long sinceNanos = claimedNanos.computeIfAbsent(node.storeId() + node.boot(), first -> now);
        if (!mayHold(node.id())) {
            return Optional.empty();
        }
        long together = heardNanos.getOrDefault(node.id(), sinceNanos) - sinceNanos;
        return Optional.of(
                together > TOGETHER_NANOS_MAX
                        ? copy(node, "is alive at " + where)
                        : new PortMessages.JoinReply(
                                PortMessages.JoinReply.WAIT,
                                "node %d is, or was a moment ago, alive at %s"
                                        .formatted(node.id(), where)));
    }

    private static PortMessages.JoinReply copy(NodeMetadata node, String why) {
        return new PortMessages.JoinReply(
                PortMessages.JoinReply.COPY,
                "node %d %s: the directory here is a copy of its own, and this one stops. To move the node, stop it there first; to add a node, use an empty directory and another id"
                        .formatted(node.id(), why));
    }

    public SortedSet<Integer> live() {
        return leads() ? live(published.view(), clock.getAsLong()) : new TreeSet<>();
    }

    /** A draining node is alive, but gets no new segments. */
    private SortedSet<Integer> live(ClusterMetadata view, long nowNanos) {
        SortedSet<Integer> live = leases.live(view.nodes().keySet(), nowNanos);
        live.removeAll(view.draining());
        return live;
    }

    /** Newest log entry that the node said it has; -1 if it said nothing to this leader. */
    public long lastIndexOf(int nodeId) {
        return lastIndexByNode.getOrDefault(nodeId, -1L);
    }

    /** Whether this node leads, and its state shows all that was agreed on before. */
    public boolean leads() {
        long term = stateMachine.leaderTerm();
        if (term < 0 || !raftNode.isLeader()) {
            return false;
        }
        if (term != servedTerm) {
            // A new leader knows of no lease: all may hold one, counted from now, until it hears
            // that the last one was granted earlier.
            servedTerm = term;
            leases.takeOver(clock.getAsLong());
            earlier.begin(term, raftNode.beginTerm(term), leases::earlierLeadersEnded);
            features.newTerm();
            lastIndexByNode.clear();
            heardNanos.clear();
            claimedNanos.clear();
            sealing.clear();
            fencedFor.clear();
            spreading = false;
            nodesWithoutLoss = null;
            silent.forget();
        }
        return true;
    }

    private void confirm() {
        boolean isStuck =
                confirming && clock.getAsLong() - confirmingSinceNanos > CONFIRM_NANOS_MAX;
        if (waiting.isEmpty() || (confirming && !isStuck)) {
            return;
        }
        List<Waiting> batch = waiting;
        waiting = new ArrayList<>();
        confirming = true;
        confirmingSinceNanos = clock.getAsLong();
        long number = ++confirmation;
        long term = servedTerm;
        raftNode.confirmLeadership(
                isConfirmed -> executor.execute(() -> confirmed(number, term, batch, isConfirmed)));
    }

    private void confirmed(long number, long term, List<Waiting> batch, boolean isConfirmed) {
        if (number == confirmation) {
            confirming = false;
        }
        boolean stillLeads = leads() && servedTerm == term;
        for (Waiting one : batch) {
            if (!isConfirmed || !stillLeads) {
                one.reply().accept(refused("no majority confirms this leader"));
            } else if (leases.grant(one.heartbeat().nodeId(), one.receivedNanos())) {
                one.reply().accept(granted());
            } else {
                one.reply().accept(refused("its segments are being given away"));
            }
        }
        confirm();
    }

    private PortMessages.HeartbeatReply granted() {
        return new PortMessages.HeartbeatReply(
                true, "", published.view().version(), standing(), hashes.marks());
    }

    private PortMessages.HeartbeatReply refused(String why) {
        return new PortMessages.HeartbeatReply(
                false, why, published.view().version(), standing(), hashes.marks());
    }

    private PortMessages.GroupStatus standing() {
        if (!leads()) {
            return PortMessages.GroupStatus.UNKNOWN;
        }
        ClusterMetadata view = published.view();
        TreeMap<Integer, Long> replicated = new TreeMap<>();
        int self = 0;
        for (NodeMetadata node : view.nodes().values()) {
            if (node.raftName().equals(raftNode.name())) {
                self = node.id();
                replicated.put(node.id(), raftNode.lastLogIndex());
            } else {
                replicated.put(node.id(), Math.max(0, lastIndexOf(node.id())));
            }
        }
        return new PortMessages.GroupStatus(
                self, raftNode.voters(), raftNode.learners(), List.copyOf(live()), replicated);
    }

    /** The node that loses something by the proposal without having asked for it itself. */
    private OptionalInt victimOf(Proposal proposal) {
        ClusterMetadata view = published.view();
        if (proposal.command() instanceof BeginSeal begin) {
            Optional<SegmentMetadata> segment = view.segment(begin.segment());
            boolean takesAway =
                    segment.isPresent()
                            && segment.get().leaderNode() != proposal.id().nodeId()
                            && !segment.get().isLeaderLost(view);
            return takesAway ? OptionalInt.of(segment.get().leaderNode()) : OptionalInt.empty();
        }
        if (proposal.command() instanceof RegisterNode register) {
            Optional<NodeMetadata> before = view.node(register.node().id());
            boolean replaces =
                    before.isPresent()
                            && (!before.get().storeId().equals(register.node().storeId())
                                    || isUnknownThere(register.node()));
            return replaces ? OptionalInt.of(before.get().id()) : OptionalInt.empty();
        }
        if (proposal.command() instanceof ExpelNode expel) {
            return view.node(expel.nodeId()).isPresent()
                    ? OptionalInt.of(expel.nodeId())
                    : OptionalInt.empty();
        }
        return OptionalInt.empty();
    }

    private boolean isUnknownThere(NodeMetadata node) {
        return members.claimOf(node.storeId(), node.boot(), node.raftAddress())
                != KnownMembers.Claim.KNOWN;
    }

    private static Outcome stillAlive(Proposal proposal, OptionalInt victim) {
        RefusalCode code =
                proposal.command() instanceof BeginSeal
                        ? RefusalCode.LEASE_HELD
                        : RefusalCode.NODE_ALIVE;
        return new Outcome.Refused(
                code,
                "that node " + victim.getAsInt() + " holds no lease",
                "it may hold one; it has to stop or to be silent for a whole lease first");
    }

    private void takeOverFrom(ClusterMetadata view, int nodeId, long nowNanos) {
        if (leases.mayHold(nodeId, nowNanos)) {
            silent.isBack(nodeId);
            return;
        }
        List<BeginSeal> seals =
                seals(view, nodeId, nowNanos, silent.ledBy(nodeId, view), segment -> true);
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
                    "node {0} does not renew its lease: its open segments move to other nodes",
                    nodeId);
        }
        seals.forEach(this::seal);
    }

    /**
     * A store that was replaced is not alive, was checked then, and can never come back: its open
     * segments need no waiting. A store is lost by a change of the nodes only.
     */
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
        nodesWithoutLoss =
                isClean && !leases.live(view.nodes().keySet(), nowNanos).isEmpty()
                        ? view.nodes()
                        : null;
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
        for (TopicMetadata topic : topics) {
            Optional<SegmentMetadata> open = topic.openSegment().filter(which);
            if (open.isEmpty()) {
                continue;
            }
            SegmentId id = new SegmentId(topic.name(), open.get().number());
            OptionalInt next = LeaderRotation.next(open.get().leaderNode(), live);
            if (next.isPresent()
                    && !sealing.contains(id)
                    && sealing.size() + seals.size() < SEALS_AT_ONCE) {
                seals.add(
                        new BeginSeal(
                                id,
                                open.get().epoch(),
                                Optional.of(
                                        ReplicaPlacement.next(
                                                view, topic, next.getAsInt(), live))));
            }
        }
        return seals;
    }

    private void seal(BeginSeal begin) {
        sealing.add(begin.segment());
        proposeSeal
                .apply(begin)
                .whenCompleteAsync(
                        (outcome, failure) -> {
                            sealing.remove(begin.segment());
                            if (failure != null || !outcome.isApplied()) {
                                LOG.log(
                                        System.Logger.Level.WARNING,
                                        "taking over {0}: {1}",
                                        begin.segment(),
                                        failure == null ? outcome : failure);
                            }
                        },
                        executor);
    }
}
