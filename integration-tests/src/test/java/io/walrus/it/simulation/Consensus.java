package io.walrus.it.simulation;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.Proposal;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.Replica;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.metadata.lease.LeaseTable;
import io.walrus.metadata.lease.LeaseTerms;
import io.walrus.metadata.lease.Takeovers;
import io.walrus.metadata.raft.membership.SimulatedVoters;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Stands in for Raft's elections and replication. A leader commits a proposal while it can reach a
 * majority of the voters; what it could not commit, the next leader may still commit. Proposals are
 * applied by the real {@link ClusterMetadata}, and the leader decides about leases with the real
 * {@link Takeovers}.
 */
final class Consensus {

    static final LeaseTerms TERMS = new LeaseTerms(1_500, 150);
    static final int HEARTBEAT_MILLIS = 100;

    private static final long COMMIT_NANOS = 500_000;

    private record Term(Member leader, LeaseTable leases, Takeovers takeovers) {}

    private final Timeline time;
    private final Network network;

    /** By version. A command that creates several partitions skips versions. */
    private final NavigableMap<Long, ViewChange> log = new TreeMap<>();

    private final List<Proposal> uncommitted = new ArrayList<>();
    private final SortedMap<Integer, Member> running = new TreeMap<>();
    private final SimulatedVoters voters = new SimulatedVoters();
    private Consumer<MetadataCommand> whenApplied = command -> {};
    private Consumer<MetadataCommand> whenLevelRises = command -> {};
    private @Nullable Term term;
    private long electionMillis;
    private int levelMax = FeatureLevel.NEWEST;

    /** Sends each proposal of a node. A script replaces it to interfere with them. */
    BiFunction<Member, MetadataCommand, CompletionStage<Outcome>> proposer = Member::send;

    Consensus(Timeline time, Network network, int replicas) {
        this.time = time;
        this.network = network;
        ClusterMetadata founded =
                ClusterMetadata.EMPTY
                        .apply(
                                new MetadataCommand.FoundCluster(
                                        "cluster", replicas, replicas / 2 + 1))
                        .next();
        log.put(founded.version(), ViewChange.whole(founded));
        tick();
    }

    /** Moves the cluster to a feature level without a proposal, as if it had been founded there. */
    void useFeatureLevel(int level) {
        ClusterMetadata next = state().apply(new MetadataCommand.UseFeatureLevel(level)).next();
        log.put(next.version(), ViewChange.whole(next));
        time.note("the cluster moves to feature level " + level);
    }

    /** Refuses commands above a level, as the leader does while a member runs an older release. */
    void limitFeatureLevel(int level) {
        levelMax = level;
    }

    /** Continues from the state that {@code node recover} has written. No node may be running. */
    void recover(ClusterMetadata recovered) {
        var barrier = new MetadataCommand.Barrier();
        ClusterMetadata next = recovered.apply(barrier).next();
        log.put(next.version(), ViewChange.whole(next));
        uncommitted.clear();
        term = null;
        whenApplied.accept(barrier);
    }

    /** The newest committed state. */
    ClusterMetadata state() {
        return log.lastEntry().getValue().view();
    }

    /** The state at a version, with the topics that have changed since an earlier one. */
    ViewChange change(long since, long version) {
        var topics = new TreeSet<String>();
        boolean isWhole = false;
        for (ViewChange change : log.subMap(since, false, version, true).values()) {
            change.topics().ifPresent(topics::addAll);
            isWhole |= change.topics().isEmpty();
        }
        return new ViewChange(state(version), isWhole ? Optional.empty() : Optional.of(topics));
    }

    ClusterMetadata state(long version) {
        return log.floorEntry(version).getValue().view();
    }

    /** Adds a listener for the commands that succeed. */
    void whenApplied(Consumer<MetadataCommand> listener) {
        whenApplied = whenApplied.andThen(listener);
    }

    /**
     * Sets the listener for the proposals that raise the feature level, even if they are refused.
     */
    void whenLevelRises(Consumer<MetadataCommand> listener) {
        whenLevelRises = listener;
    }

    void add(Member member) {
        running.put(member.process.id, member);
    }

    Optional<Member> leader() {
        return Optional.ofNullable(term).map(Term::leader);
    }

    private void tick() {
        time.afterMillis(HEARTBEAT_MILLIS, this::tick);
        Term now = term;
        if (now != null && hasMajority(now.leader())) {
            electionMillis = time.millis() + time.between(500, 800);
            int leader = now.leader().process.id;
            voters.review(state(), leader, id -> follows(id, leader), time.millis());
            now.leader()
                    .process
                    .run(() -> now.takeovers().tick(state(), now.leader().process.nanoTime()));
        } else if (time.millis() >= electionMillis) {
            elect();
        }
    }

    private void elect() {
        List<Member> candidates = running.values().stream().filter(this::hasMajority).toList();
        term = null;
        if (candidates.isEmpty()) {
            return;
        }
        beginTerm(time.oneOf(candidates));
    }

    /** Transfers the leadership, if this member has it, to a node that is not draining. */
    void handOver(Member leader) {
        List<Member> candidates =
                running.values().stream()
                        .filter(
                                member ->
                                        !member.equals(leader)
                                                && !state().isDraining(member.process.id))
                        .filter(member -> network.connects(leader.process.id, member.process.id))
                        .filter(this::hasMajority)
                        .toList();
        if (confirmedTermOf(leader).isPresent() && !candidates.isEmpty()) {
            beginTerm(time.oneOf(candidates));
        }
    }

    private void beginTerm(Member leader) {
        time.note("node " + leader.process.id + " leads the metadata");
        uncommitted.subList(0, time.between(0, uncommitted.size())).forEach(this::commit);
        uncommitted.clear();
        var leases = new LeaseTable(TERMS, leader.process.nanoTime());
        term = new Term(leader, leases, new Takeovers(leases, seal -> proposeSeal(leader, seal)));
        leader.advance(state().version());
    }

    private void proposeSeal(Member leader, MetadataCommand seal) {
        leader.propose(seal)
                .thenRun(() -> termOf(leader).ifPresent(now -> now.takeovers().sealEnded(seal)));
    }

    /** The first node of a cluster is its own majority. */
    private boolean hasMajority(Member candidate) {
        if (!candidate.process.isRunning() || state().nodes().isEmpty()) {
            return candidate.process.isRunning() && candidate.process.id == 1;
        }
        int votes = 0;
        for (Member member : running.values()) {
            votes +=
                    votes(member) && network.connects(candidate.process.id, member.process.id)
                            ? 1
                            : 0;
        }
        return votes(candidate) && votes > voters.in(state()).size() / 2;
    }

    private boolean follows(int id, int leader) {
        Member member = running.get(id);
        return member != null && isUpToDate(member) && network.connects(leader, id);
    }

    private boolean votes(Member member) {
        return voters.in(state()).contains(member.process.id) && isUpToDate(member);
    }

    private boolean isUpToDate(Member member) {
        NodeMetadata registered = state().nodes().get(member.process.id);
        return member.process.isRunning()
                && !member.isLogStuck()
                && registered != null
                && member.continues(registered);
    }

    private Optional<Term> termOf(Member leader) {
        return Optional.ofNullable(term).filter(now -> now.leader().equals(leader));
    }

    private Optional<Term> confirmedTermOf(Member leader) {
        return termOf(leader).filter(now -> hasMajority(leader));
    }

    /** A proposal has reached a node that was the leader when it was sent. */
    void accept(Member leader, Proposal proposal, Consumer<Outcome> answer) {
        Optional<Term> now = termOf(leader);
        if (now.isEmpty()) {
            answer.accept(new Outcome.Refused(RefusalCode.NO_LEADER, "the leader", "a follower"));
            return;
        }
        if (proposal.command().featureLevel() > levelMax) {
            answer.accept(
                    new Outcome.Refused(
                            RefusalCode.NODE_TOO_OLD, "a newer release", "an older node"));
            return;
        }
        Takeovers takeovers = now.get().takeovers();
        Optional<Outcome> refusal =
                takeovers.admit(proposal, state(), node -> true, true, leader.process.nanoTime());
        if (refusal.isPresent()) {
            answer.accept(refusal.get());
            return;
        }
        uncommitted.add(proposal);
        commitSoon(now.get(), proposal, answer);
    }

    private void commitSoon(Term accepted, Proposal proposal, Consumer<Outcome> answer) {
        accepted.leader()
                .process
                .afterNanos(
                        time.jitter(COMMIT_NANOS) + quorumDelayNanos(accepted.leader()),
                        () -> {
                            if (!accepted.equals(term)) {
                                return;
                            }
                            if (!hasMajority(accepted.leader())) {
                                accepted.leader()
                                        .process
                                        .schedule(
                                                HEARTBEAT_MILLIS,
                                                () -> commitSoon(accepted, proposal, answer));
                                return;
                            }
                            while (uncommitted.contains(proposal)) {
                                Proposal first = uncommitted.remove(0);
                                accepted.takeovers().onChange(commit(first));
                            }
                            accepted.takeovers().decided(proposal.id());
                            spread(accepted.leader());
                            state().outcomeOf(proposal.id()).ifPresent(answer);
                        });
    }

    /** Sends a reply for which the leader must first hear from a majority. */
    void replyAfterQuorum(Member leader, Member to, Runnable arrived) {
        Runnable reply = () -> network.reply(leader.process, to.process, arrived);
        long nanos = quorumDelayNanos(leader);
        if (nanos == 0) {
            reply.run();
        } else {
            leader.process.afterNanos(nanos, reply);
        }
    }

    /** The time that slow and lossy links add until a majority has answered the leader. */
    private long quorumDelayNanos(Member leader) {
        if (!network.isImpaired()) {
            return 0;
        }
        int id = leader.process.id;
        return running.values().stream()
                .filter(member -> votes(member) && network.connects(id, member.process.id))
                .mapToLong(member -> network.raftDelayNanos(id, member.process.id))
                .sorted()
                .skip(voters.in(state()).size() / 2)
                .findFirst()
                .orElse(0);
    }

    private ViewChange commit(Proposal proposal) {
        ClusterMetadata.Transition done = state().apply(proposal);
        ViewChange change = ViewChange.of(state(), proposal.command(), done.next());
        ReplicaChecks.moveKeepsReplicas(state(), proposal.command(), done.next())
                .ifPresent(time::fail);
        if (done.next().featureLevel() > state().featureLevel()) {
            whenLevelRises.accept(proposal.command());
        }
        log.put(done.next().version(), change);
        time.note(
                () ->
                        "node %d: %s -> %s"
                                .formatted(
                                        proposal.id().nodeId(),
                                        proposal.command(),
                                        done.outcome()));
        if (done.outcome().isApplied()) {
            whenApplied.accept(proposal.command());
        }
        return change;
    }

    private void spread(Member leader) {
        long version = state().version();
        for (Member member : running.values()) {
            network.send(
                    leader.process,
                    member.process,
                    () -> member.store(version, () -> member.advance(version)));
        }
    }

    /** Answers with the committed version, unless this leader has lost its majority. */
    void confirm(Member leader, LongConsumer answer) {
        confirmedTermOf(leader).ifPresent(now -> answer.accept(state().version()));
    }

    /** The leader's answer to a heartbeat. */
    record Renewal(boolean isGranted, long version, SortedSet<Integer> live) {}

    Optional<Renewal> renew(Member leader, LeaseHolder holder, boolean wantsLease) {
        return confirmedTermOf(leader)
                .map(
                        now -> {
                            long nanos = leader.process.nanoTime();
                            boolean isGranted =
                                    wantsLease
                                            && new Replica(holder.nodeId(), holder.storeId())
                                                    .isIn(state())
                                            && now.leases().grant(holder.nodeId(), nanos);
                            return new Renewal(
                                    isGranted,
                                    state().version(),
                                    now.takeovers().live(state(), nanos));
                        });
    }
}
