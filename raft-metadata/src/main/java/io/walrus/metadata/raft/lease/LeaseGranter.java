package io.walrus.metadata.raft.lease;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.Proposal;
import io.walrus.metadata.lease.LeaseTable;
import io.walrus.metadata.lease.LeaseTerms;
import io.walrus.metadata.lease.Takeovers;
import io.walrus.metadata.raft.replication.FeatureGate;
import io.walrus.metadata.raft.replication.KnownMembers;
import io.walrus.metadata.raft.replication.MetadataStateMachine;
import io.walrus.metadata.raft.replication.PublishedView;
import io.walrus.metadata.raft.replication.RaftNode;
import io.walrus.metadata.raft.replication.SingleThreadExecutor;
import io.walrus.metadata.raft.replication.StateHashes;
import io.walrus.metadata.raft.transport.PortMessages;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;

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

    /** How long a renewal waits for those of the other nodes, to share their confirmation. */
    private static final long GATHER_MILLIS = 10;

    /** Long enough for all that a dead process had sent to be read on a busy machine. */
    private static final long TOGETHER_NANOS_MAX = 3_000_000_000L;

    /**
     * After an election or a pause of this node, takeovers wait for this many ticks, so that the
     * heartbeats of live nodes can arrive first.
     */
    private static final int GRACE_TICKS = 3;

    /** A tick that is this many periods after the previous one ends a pause. */
    private static final int PAUSE_PERIODS = 5;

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
    private final Function<MetadataCommand, CompletableFuture<Outcome>> propose;
    private final TreeMap<Integer, Long> lastIndexByNode = new TreeMap<>();
    private final Map<String, Long> claimedNanos = new HashMap<>();
    private final Takeovers takeovers;

    private List<Waiting> waiting = new ArrayList<>();
    private Future<?> gathering = CompletableFuture.completedFuture(null);
    private long servedTerm = -1;
    private long confirmation;
    private boolean confirming;

    private boolean hasLoggedFailedSeal;

    private long confirmingSinceNanos;
    private long lastTickNanos;
    private long ticks;
    private long pauseNanos = Long.MAX_VALUE;
    private int graceTicks;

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
            Function<MetadataCommand, CompletableFuture<Outcome>> propose) {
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
        this.propose = propose;
        this.takeovers = new Takeovers(leases, this::seal);
        // A new leader looks at all topics, so a follower need not track changes.
        published.onChange(
                change -> {
                    if (stateMachine.leaderTerm() >= 0) {
                        executor.execute(() -> takeovers.onChange(change));
                    }
                });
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
        leases.heard(heartbeat.nodeId(), receivedNanos);
        waiting.add(new Waiting(heartbeat, receivedNanos, reply));
        SortedSet<Integer> holders = leases.live(published.view().nodes().keySet(), receivedNanos);
        if (waiting.size() >= holders.size() || !holders.contains(heartbeat.nodeId())) {
            confirm();
        } else if (gathering.isDone()) {
            gathering = executor.cancellable(GATHER_MILLIS, this::confirm);
        }
    }

    /** Once a heartbeat period. */
    public void tick(long periodMillis) {
        pauseNanos = PAUSE_PERIODS * TimeUnit.MILLISECONDS.toNanos(periodMillis);
        graceTicks = wasPaused() ? GRACE_TICKS : Math.max(0, graceTicks - 1);
        lastTickNanos = clock.getAsLong();
        ticks++;
        if (!leads()) {
            lastIndexByNode.clear();
            takeovers.endTerm();
            List<Waiting> dropped = waiting;
            waiting = new ArrayList<>();
            dropped.forEach(w -> w.reply().accept(refused("this node is no longer the leader")));
            return;
        }
        hasLoggedFailedSeal = false;
        earlier.ask();
        if (gathering.isDone()) {
            confirm();
        }
        takeOver();
        for (int nodeId : published.view().nodes().keySet()) {
            // A lease that ends before the next tick is acted on when it ends.
            long leftNanos = leases.expiryNanos(nodeId) - clock.getAsLong();
            if (leftNanos > 0 && leftNanos < TimeUnit.MILLISECONDS.toNanos(periodMillis)) {
                executor.later(TimeUnit.NANOSECONDS.toMillis(leftNanos) + 1, this::takeOver);
            }
        }
    }

    /** Any thread; see {@link Takeovers#starved}. */
    public void starved(Set<Integer> nodes) {
        takeovers.starved(nodes);
    }

    private boolean wasPaused() {
        return clock.getAsLong() - lastTickNanos > pauseNanos;
    }

    private void takeOver() {
        if (leads() && graceTicks == 0 && !wasPaused()) {
            takeovers.tick(published.view(), clock.getAsLong());
        }
    }

    /**
     * Decides about each proposal of a request, puts those that it admits into the log as one
     * entry, and returns all outcomes in order.
     *
     * <p>What takes something away from a node that may hold a lease is refused. Otherwise the node
     * is fenced, so that it gets no lease before the outcome is in the state: from there on its own
     * view shows that it lost the segment.
     */
    public CompletableFuture<List<Outcome>> accept(List<Proposal> proposals) {
        boolean leads = leads();
        List<Optional<Outcome>> refusals = new ArrayList<>(proposals.size());
        List<Proposal> admitted = new ArrayList<>(proposals.size());
        for (Proposal proposal : proposals) {
            Optional<Outcome> refusal =
                    features.refusalOf(proposal.command())
                            .or(
                                    () ->
                                            takeovers.admit(
                                                    proposal,
                                                    published.view(),
                                                    this::isKnownThere,
                                                    leads,
                                                    clock.getAsLong()));
            refusals.add(refusal);
            if (refusal.isEmpty()) {
                admitted.add(proposal);
            }
        }
        return append(admitted).thenApply(outcomes -> merged(refusals, outcomes.iterator()));
    }

    private static List<Outcome> merged(
            List<Optional<Outcome>> refusals, Iterator<Outcome> ofAdmitted) {
        List<Outcome> outcomes = new ArrayList<>(refusals.size());
        refusals.forEach(refusal -> outcomes.add(refusal.orElseGet(ofAdmitted::next)));
        return outcomes;
    }

    private CompletableFuture<List<Outcome>> append(List<Proposal> admitted) {
        if (admitted.isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }

        CompletableFuture<List<Outcome>> result = raftNode.append(admitted);
        result.thenAcceptAsync(
                outcomes -> {
                    if (!(outcomes.get(0) instanceof Outcome.Unknown)) {
                        admitted.forEach(proposal -> takeovers.decided(proposal.id()));
                    }
                },
                executor);
        return result;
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
            return Optional.of(copy(node, "has since been started at " + where));
        }
        long now = clock.getAsLong();
        long sinceNanos = claimedNanos.computeIfAbsent(node.storeId() + node.boot(), first -> now);
        if (!mayHold(node.id())) {
            return Optional.empty();
        }
        long together = leases.heardNanos(node.id()) - sinceNanos;
        return Optional.of(
                together > TOGETHER_NANOS_MAX
                        ? copy(node, "is alive at " + where)
                        : new PortMessages.JoinReply(
                                PortMessages.JoinReply.WAIT,
                                "node %d was recently alive at %s".formatted(node.id(), where)));
    }

    private static PortMessages.JoinReply copy(NodeMetadata node, String why) {
        return new PortMessages.JoinReply(
                PortMessages.JoinReply.COPY,
                "node %d %s. This data directory is a copy of that node's, so this node is stopping. To move a node, stop the original first. To add a node, use an empty directory and another id"
                        .formatted(node.id(), why));
    }

    public SortedSet<Integer> live() {
        return leads() ? takeovers.live(published.view(), clock.getAsLong()) : new TreeSet<>();
    }

    /** Newest log entry that the node said it has; -1 if it said nothing to this leader. */
    public long lastIndexOf(int nodeId) {
        return lastIndexByNode.getOrDefault(nodeId, -1L);
    }

    /** Returns the time since the node's last heartbeat to this leader, or since the election. */
    public long silenceNanos(int nodeId) {
        return clock.getAsLong() - leases.heardNanos(nodeId);
    }

    /** Returns whether the node has sent this leader a heartbeat within the last few periods. */
    public boolean isResponsive(int nodeId) {
        return leases.wasHeard(nodeId) && silenceNanos(nodeId) <= pauseNanos;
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
            graceTicks = GRACE_TICKS;
            takeovers.beginTerm(clock.getAsLong());
            earlier.begin(term, raftNode.beginTerm(term), leases::earlierLeadersEnded);
            features.newTerm();
            lastIndexByNode.clear();
            claimedNanos.clear();
        }
        return true;
    }

    private void confirm() {
        gathering.cancel(false);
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
                one.reply().accept(refused("a majority has not confirmed this leader"));
            } else if (leases.grant(one.heartbeat().nodeId(), one.receivedNanos())) {
                one.reply()
                        .accept(
                                granted(
                                        ShortStanding.shorten(
                                                standing(), one.heartbeat().version(), ticks)));
            } else {
                one.reply().accept(refused("its segments are being moved to other nodes"));
            }
        }
        confirm();
    }

    private PortMessages.HeartbeatReply granted(PortMessages.GroupStatus standing) {
        return new PortMessages.HeartbeatReply(
                true, "", published.view().version(), standing, hashes.marks());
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

    private boolean isKnownThere(NodeMetadata node) {
        return members.claimOf(node.storeId(), node.boot(), node.raftAddress())
                == KnownMembers.Claim.KNOWN;
    }

    /**
     * Thousands of seals can fail for one reason, so one failure is logged per heartbeat period.
     */
    private void seal(MetadataCommand begin) {
        propose.apply(begin)
                .whenCompleteAsync(
                        (outcome, failure) -> {
                            takeovers.sealEnded(begin);
                            if ((failure != null || !outcome.isApplied()) && !hasLoggedFailedSeal) {
                                hasLoggedFailedSeal = true;
                                LOG.log(
                                        System.Logger.Level.WARNING,
                                        "Takeover of {0}: {1}",
                                        begin.about().orElse("the partitions of a node"),
                                        failure == null ? outcome : failure);
                            }
                        },
                        executor);
    }
}
