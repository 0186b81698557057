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
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.metadata.lease.LeaseTerms;
import java.util.ArrayList;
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
    private final BootHistory boots;
    private final Consensus consensus;
    private final Network network;
    private final List<Consumer<ViewChange>> listeners = new ArrayList<>();
    private ClusterMetadata view = ClusterMetadata.EMPTY;
    private long announcedVersion;
    private long proposals;
    private long leaseDeadlineNanos;
    private SortedSet<Integer> live = new TreeSet<>();

    Member(
            NodeProcess process,
            String storeId,
            BootHistory boots,
            Consensus consensus,
            Network network) {
        this.process = process;
        this.holder = new LeaseHolder(process.id, storeId, boots.current());
        this.boots = boots;
        this.consensus = consensus;
        this.network = network;
        this.leaseDeadlineNanos = process.nanoTime();
        this.proposals = boots.current() << 32;
    }

    /** Whether this run continues the registered one, and is not an old copy or another store. */
    boolean continues(NodeMetadata registered) {
        return boots.descendsFrom(registered, holder.storeId());
    }

    long leaseDeadlineNanos() {
        return leaseDeadlineNanos;
    }

    Set<Integer> live() {
        return live;
    }

    @Override
    public ClusterMetadata view() {
        return view;
    }

    /** The view changes at once, and listeners hear of it a moment later. */
    void advance(long version) {
        if (version > view.version()) {
            view = consensus.state(version);
            process.handOff(this::announce);
        }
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
        var proposal =
                new Proposal(new ProposalId(process.id, holder.storeId(), proposals++), command);
        var result = new CompletableFuture<Outcome>();
        var wasSent = new AtomicBoolean();
        askLeader(
                result,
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
                                                    network.send(
                                                            leader.process,
                                                            process,
                                                            () -> answered(outcome, result))));
                },
                false);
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
        if (outcome instanceof Outcome.Applied applied) {
            advance(applied.version());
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
                                                        network.send(
                                                                leader.process,
                                                                process,
                                                                () -> {
                                                                    advance(version);
                                                                    result.complete(true);
                                                                }))),
                true);
        process.schedule(PROPOSAL_MILLIS, () -> result.complete(false));
        return result;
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
        long deadlineNanos = Consensus.TERMS.holderDeadlineNanos(process.nanoTime());
        consensus
                .leader()
                .ifPresent(
                        leader ->
                                network.send(
                                        process,
                                        leader.process,
                                        () ->
                                                consensus
                                                        .renew(leader, holder)
                                                        .ifPresent(
                                                                renewal ->
                                                                        network.send(
                                                                                leader.process,
                                                                                process,
                                                                                () -> {
                                                                                    advance(
                                                                                            renewal
                                                                                                    .version());
                                                                                    live =
                                                                                            renewal
                                                                                                    .live();
                                                                                    if (renewal
                                                                                                    .isGranted()
                                                                                            && LeaseTerms
                                                                                                    .isReached(
                                                                                                            leaseDeadlineNanos,
                                                                                                            deadlineNanos)) {
                                                                                        leaseDeadlineNanos =
                                                                                                deadlineNanos;
                                                                                    }
                                                                                }))));
    }
}
