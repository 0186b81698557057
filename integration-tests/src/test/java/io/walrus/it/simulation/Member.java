package io.walrus.it.simulation;

import io.walrus.metadata.BootHistory;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.Proposal;
import io.walrus.metadata.ProposalId;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LateHeartbeats;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.metadata.lease.LeaseTerms;
import io.walrus.metadata.lease.Standstill;
import io.walrus.metadata.raft.membership.DrainRequest;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * The metadata as one run of a node sees it: a view that may lag, proposals that may time out, and
 * a lease.
 */
final class Member implements MetadataService {

    private static final int PROPOSAL_MILLIS = Node.RPC_MILLIS / 3;
    private static final int RESEND_MILLIS = 50;

    final NodeProcess process;
    final LeaseHolder holder;
    final RaftReplica raft;
    private final BootHistory boots;
    private final Consensus consensus;
    private final Network network;
    private final List<Consumer<ViewChange>> listeners = new ArrayList<>();
    private ClusterMetadata view = ClusterMetadata.EMPTY;
    private final DrainRequest drainRequest;
    private final Standstill standstill = new Standstill();
    private final LateHeartbeats late = new LateHeartbeats();

    /** The lease deadlines of the heartbeats in flight. */
    private final Deque<Long> unanswered = new ArrayDeque<>();

    /**
     * The newest version that this member has heard of. Its view lacks it while its log is stuck.
     */
    private long committedVersion;

    private boolean isLogStuck;
    private long syncMillis;
    private long announcedVersion;
    private long proposals;
    private long leaseDeadlineNanos;
    private SortedSet<Integer> live = new TreeSet<>();

    Member(
            NodeProcess process,
            String storeId,
            BootHistory boots,
            RaftReplica raft,
            Consensus consensus,
            Network network) {
        this.process = process;
        this.holder = new LeaseHolder(process.id, storeId, boots.current());
        this.boots = boots;
        this.raft = raft;
        this.consensus = consensus;
        this.network = network;
        this.leaseDeadlineNanos = process.nanoTime();
        this.proposals = boots.current() << 32;
        this.drainRequest =
                new DrainRequest(
                        holder,
                        this::view,
                        process::handOff,
                        command -> propose(command).toCompletableFuture());
    }

    /** Whether this run continues the registered one, and is not an old copy or another store. */
    boolean continues(NodeMetadata registered) {
        return boots.descendsFrom(registered, holder.storeId());
    }

    long leaseDeadlineNanos() {
        return leaseDeadlineNanos;
    }

    Set<Integer> live() {
        if (view.draining().isEmpty()) {
            return live;
        }
        var undrained = new TreeSet<>(live);
        undrained.removeAll(view.draining());
        return undrained;
    }

    @Override
    public CompletionStage<Void> drain() {
        return drainRequest.drain();
    }

    @Override
    public CompletionStage<Void> undrain() {
        return drainRequest.undrain();
    }

    /** While its Raft log cannot be written, a member neither votes nor learns of any change. */
    void setLogStuck(boolean isStuck) {
        isLogStuck = isStuck;
        process.run(() -> advance(committedVersion));
    }

    boolean isLogStuck() {
        return isLogStuck;
    }

    @Override
    public ClusterMetadata view() {
        return view;
    }

    /** Runs work as a thread that read an earlier view, and was then preempted until now. */
    void withView(ClusterMetadata earlier, Runnable work) {
        ClusterMetadata current = view;
        view = earlier;
        try {
            work.run();
        } finally {
            view = current;
        }
    }

    /** Makes each change wait this long for the Raft log before the view shows it. */
    void setSyncMillis(long millis) {
        syncMillis = millis;
    }

    /** Stores the log up to a version, and then runs a step that may apply it. */
    void store(long version, Runnable step) {
        if (syncMillis == 0 || version <= view.version()) {
            step.run();
        } else {
            process.schedule(syncMillis, step);
        }
    }

    /** The view changes at once, and listeners hear of it a moment later. */
    void advance(long version) {
        committedVersion = Math.max(committedVersion, version);
        if (version > view.version() && !isLogStuck && receivesLog()) {
            view = consensus.state(version);
            process.handOff(this::announce);
        }
    }

    /** The Raft log arrives on a connection that the leader opens. */
    private boolean receivesLog() {
        return consensus
                .leader()
                .filter(leader -> network.blocksRaft(leader.process.id, process.id))
                .isEmpty();
    }

    private void announce() {
        if (announcedVersion == view.version()) {
            return;
        }
        ViewChange change = consensus.change(announcedVersion, view.version());
        announcedVersion = view.version();
        listeners.forEach(listener -> listener.accept(change));
    }

    @Override
    public Subscription onChange(Consumer<ViewChange> listener) {
        listeners.add(listener);
        return () -> listeners.remove(listener);
    }

    @Override
    public CompletionStage<Outcome> propose(MetadataCommand command) {
        return consensus.proposer.apply(this, command);
    }

    CompletionStage<Outcome> send(MetadataCommand command) {
        var proposal =
                new Proposal(new ProposalId(process.id, holder.storeId(), proposals++), command);
        var result = new CompletableFuture<Outcome>();
        var wasSent = new AtomicBoolean();
        Consumer<Member> send =
                leader -> {
                    wasSent.set(true);
                    network.send(
                            process,
                            leader.process,
                            () ->
                                    consensus.accept(
                                            leader,
                                            proposal,
                                            outcome ->
                                                    network.reply(
                                                            leader.process,
                                                            process,
                                                            () -> answered(outcome, result))));
                };
        process.runOrDelay(() -> askLeader(result, send, false));
        process.schedule(
                PROPOSAL_MILLIS,
                () ->
                        result.complete(
                                view.outcomeOf(proposal.id())
                                        .orElseGet(
                                                () ->
                                                        wasSent.get()
                                                                ? new Outcome.Unknown(
                                                                        proposal.id(), "no answer")
                                                                : new Outcome.Refused(
                                                                        RefusalCode.NO_LEADER,
                                                                        "a leader",
                                                                        "none"))));
        return result;
    }

    private void answered(Outcome outcome, CompletableFuture<Outcome> result) {
        long version = outcome instanceof Outcome.Applied applied ? applied.version() : 0;
        store(version, () -> complete(outcome, result));
    }

    private void complete(Outcome outcome, CompletableFuture<Outcome> result) {
        if (outcome instanceof Outcome.Applied applied) {
            advance(applied.version());
            if (view.version() < applied.version()) {
                return;
            }
        }
        process.handOff(() -> result.complete(outcome));
    }

    @Override
    public CompletionStage<Boolean> catchUp() {
        var result = new CompletableFuture<Boolean>();
        askLeader(
                result,
                leader ->
                        network.send(
                                process,
                                leader.process,
                                () ->
                                        consensus.confirm(
                                                leader,
                                                version ->
                                                        network.reply(
                                                                leader.process,
                                                                process,
                                                                () -> catchUpTo(version, result)))),
                true);
        process.schedule(PROPOSAL_MILLIS, () -> result.complete(false));
        return result;
    }

    private void catchUpTo(long version, CompletableFuture<Boolean> result) {
        store(
                version,
                () -> {
                    advance(version);
                    result.complete(view.version() >= version);
                });
    }

    /** Sends as soon as a leader can be reached, and then repeatedly if that is harmless. */
    private void askLeader(CompletableFuture<?> result, Consumer<Member> send, boolean repeats) {
        if (result.isDone()) {
            return;
        }
        Optional<Member> leader = reachableLeader();
        leader.ifPresent(send);
        if (leader.isEmpty() || repeats) {
            process.schedule(RESEND_MILLIS, () -> askLeader(result, send, repeats));
        }
    }

    private Optional<Member> reachableLeader() {
        return consensus
                .leader()
                .filter(
                        leader ->
                                leader.process.isAlive()
                                        && network.connects(process.id, leader.process.id));
    }

    /**
     * The lease counts from now, and only once the view has what the leader had when it granted it.
     */
    void sendHeartbeat() {
        drainRequest.tick();
        long deadlineNanos = Consensus.TERMS.holderDeadlineNanos(process.nanoTime());
        boolean wantsLease =
                !standstill.tick(view.version(), committedVersion) && !late.areTooMany();
        while (!unanswered.isEmpty()
                && LeaseTerms.isReached(unanswered.element(), process.nanoTime())) {
            late.ended(unanswered.remove(), process.nanoTime());
        }
        reachableLeader().ifPresent(leader -> unanswered.add(deadlineNanos));
        consensus
                .leader()
                .ifPresent(
                        leader ->
                                network.send(
                                        process,
                                        leader.process,
                                        () -> answerHeartbeat(leader, wantsLease, deadlineNanos)));
    }

    private void answerHeartbeat(Member leader, boolean wantsLease, long deadlineNanos) {
        consensus
                .renew(leader, holder, wantsLease)
                .<Runnable>map(renewal -> () -> renewed(renewal, deadlineNanos))
                .ifPresent(arrived -> consensus.replyAfterQuorum(leader, this, arrived));
    }

    private void renewed(Consensus.Renewal renewal, long deadlineNanos) {
        if (unanswered.remove(deadlineNanos)) {
            late.ended(deadlineNanos, process.nanoTime());
        }
        // A real heartbeat has timed out by then, so it cannot bring a former leader's verdict.
        if (!LeaseTerms.isReached(deadlineNanos, process.nanoTime())) {
            live = renewal.live();
        }
        store(renewal.version(), () -> extendLease(renewal, deadlineNanos));
    }

    private void extendLease(Consensus.Renewal renewal, long deadlineNanos) {
        advance(renewal.version());
        if (renewal.isGranted()
                && view.version() >= renewal.version()
                && LeaseTerms.isReached(leaseDeadlineNanos, deadlineNanos)) {
            leaseDeadlineNanos = deadlineNanos;
        }
    }
}
