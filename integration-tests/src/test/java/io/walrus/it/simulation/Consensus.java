package io.walrus.it.simulation;

import io.walrus.it.history.Exemption;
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
import io.walrus.metadata.raft.replication.VoterWaits;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Stands in for JRaft's messages and timers. Each member keeps its log and its vote in the
 * production storage, and elections follow Raft's rules on what those files hold. An entry is
 * committed when a majority of the voters has stored it, and the run fails if a leader lacks one.
 * Proposals are applied by the real {@link ClusterMetadata}, and the leader decides about leases
 * with the real {@link Takeovers}.
 */
final class Consensus {

    static final LeaseTerms TERMS = LeaseTerms.DEFAULT;
    static final int HEARTBEAT_MILLIS = 100;

    private static final int FOUNDER = 1;
    private static final long COMMIT_NANOS = 500_000;

    /**
     * @param first the entry with which the leader has begun its term
     */
    private record Term(Member leader, RaftEntry first, LeaseTable leases, Takeovers takeovers) {}

    private final Timeline time;
    private final Network network;

    /** By version. A command that creates several partitions skips versions. */
    private final NavigableMap<Long, ViewChange> log = new TreeMap<>();

    /** The version to which each committed entry was applied, by the entry's index. */
    private final Map<Long, Long> versionsBefore = new HashMap<>();

    /** Decides how far writes get, without changing the order of the other events. */
    private SplittableRandom progress = new SplittableRandom(0);

    private final SortedMap<Integer, Member> running = new TreeMap<>();
    private final SimulatedVoters voters = new SimulatedVoters();
    private Consumer<MetadataCommand> whenApplied = command -> {};
    private Consumer<MetadataCommand> whenLevelRises = command -> {};
    private @Nullable Term term;
    private RaftEntry committed = RaftEntry.origin();

    /** The end of the latest leader's log, which its own files may lack. */
    private RaftEntry appended = committed;

    private boolean mayLoseEntries;
    private long electionMillis;
    private int snapshotEntries = Integer.MAX_VALUE;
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

    /**
     * Continues from the state that {@code node recover} has written, with empty Raft logs. No node
     * may be running.
     */
    void recover(ClusterMetadata recovered) {
        committed = committed.withNumber(0);
        appended = committed;
        continueFrom(recovered);
    }

    /** Continues the Raft logs of a cluster whose disks this one has copied, with that state. */
    void continueFrom(Consensus original, ClusterMetadata found) {
        committed = original.committed;
        appended = original.appended;
        // An earlier state has already lost entries, and the script may put back older disks too.
        mayLoseEntries = found.version() < original.state().version();
        voters.copyFrom(original.voters);
        continueFrom(found);
    }

    private void continueFrom(ClusterMetadata found) {
        var barrier = new MetadataCommand.Barrier();
        ClusterMetadata next = found.apply(barrier).next();
        log.put(next.version(), ViewChange.whole(next));
        term = null;
        whenApplied.accept(barrier);
    }

    /** Has each member take a snapshot after this many entries, and truncate its log. */
    void snapshotEvery(int entries) {
        snapshotEntries = entries;
    }

    /** Lets a leader lack committed entries, which takes the state back to before them. */
    void allowLostEntries() {
        mayLoseEntries = true;
    }

    RaftEntry committed() {
        return committed;
    }

    /** The command of the newest entry, which need not be committed yet. */
    Optional<MetadataCommand> lastAppended() {
        return appended.proposal.map(Proposal::command);
    }

    long committedIndex() {
        return committed.index;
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
        running.values().forEach(this::askForLogs);
        Optional.ofNullable(term).ifPresent(now -> commitThrough(now, now.first()));
        Term now = term;
        if (now != null && isConfirmed(now)) {
            electionMillis = time.millis() + time.between(500, 800);
            int leader = now.leader().process.id;
            running.values().stream()
                    .filter(member -> receivesLog(member, now))
                    .forEach(member -> member.raft.snapshotIfDue(committed, snapshotEntries));
            voters.review(state(), leader, id -> follows(id, leader), time.millis());
            now.leader()
                    .process
                    .run(() -> now.takeovers().tick(state(), now.leader().process.nanoTime()));
        } else if (time.millis() >= electionMillis) {
            elect();
        }
    }

    /**
     * An unsure member, or one that has had no leader for a while, asks the voters for their logs.
     */
    private void askForLogs(Member member) {
        if (!isCurrent(member)) {
            return;
        }
        VoterWaits waits = member.raft.waits;
        waits.tick(
                leader().filter(leader -> leader.process.isRunning())
                        .filter(leader -> follows(member.process.id, leader.process.id))
                        .isPresent());
        if (!member.raft.isUnsure() && !waits.isOverdue()) {
            return;
        }
        for (Member other : running.values()) {
            if (!other.equals(member) && answers(other, member)) {
                member.raft.ask(other.raft, voters());
            } else {
                waits.silent(Integer.toString(other.process.id), false);
            }
        }
        if (member.raft.becomeSure(voters())) {
            time.note("node " + member.process.id + " is sure of its Raft log again");
        }
        member.raft.updateWaits(voters());
    }

    /**
     * Returns a majority of the voters that has no leader, although its members all reach each
     * other, and no other voter. The list is empty if there is none.
     */
    List<Member> leaderlessMajority() {
        if (term != null) {
            return List.of();
        }
        return running.values().stream()
                .map(this::reachedBy)
                .filter(group -> group.size() > voters().size() / 2)
                .filter(group -> group.stream().map(this::reachedBy).allMatch(group::equals))
                .findFirst()
                .orElse(List.of());
    }

    private List<Member> reachedBy(Member asking) {
        return running.values().stream().filter(voter -> answers(voter, asking)).toList();
    }

    private void elect() {
        List<Member> candidates = running.values().stream().filter(this::canWin).toList();
        term = null;
        if (candidates.isEmpty()) {
            return;
        }
        beginTerm(time.oneOf(candidates));
    }

    /** Transfers the leadership, if this member has it, to a node that is not draining. */
    void handOver(Member leader) {
        termOf(leader).ifPresent(this::replicate);
        List<Member> candidates =
                running.values().stream()
                        .filter(
                                member ->
                                        !member.equals(leader)
                                                && !state().isDraining(member.process.id))
                        .filter(member -> network.connects(leader.process.id, member.process.id))
                        .filter(this::canWin)
                        .toList();
        if (confirmedTermOf(leader).isPresent() && !candidates.isEmpty()) {
            beginTerm(time.oneOf(candidates));
        }
    }

    private boolean canWin(Member candidate) {
        return !candidate.raft.isUnsure()
                && hasMajority(candidate, voter -> voter.raft.supports(candidate.raft, voters()));
    }

    private void beginTerm(Member leader) {
        time.note("node " + leader.process.id + " leads the metadata");
        long number = collectVotes(leader);
        requireCommittedEntries(leader);
        progress = new SplittableRandom(time.random().nextInt());
        appended = leader.raft.last().append(number, Optional.empty());
        var leases = new LeaseTable(TERMS, leader.process.nanoTime());
        var takeovers = new Takeovers(leases, seal -> proposeSeal(leader, seal));
        var begun = new Term(leader, appended, leases, takeovers);
        term = begun;
        commitThrough(begun, begun.first());
        leader.advance(state().version());
    }

    /** Has the voters store their votes, and returns the new term. */
    private long collectVotes(Member candidate) {
        List<RaftReplica> asked =
                running.values().stream()
                        .filter(voter -> answers(voter, candidate))
                        .map(voter -> voter.raft)
                        .toList();
        long number = 1 + asked.stream().mapToLong(RaftReplica::term).max().orElseThrow();
        if (number <= appended.term && !mayLoseEntries && !state().nodes().isEmpty()) {
            time.fail("the voters have forgotten term %d".formatted(appended.term));
        }
        for (RaftReplica voter : asked) {
            if (voter.supports(candidate.raft, voters())) {
                voter.vote(number, candidate.raft);
            }
        }
        return number;
    }

    /** Raft's promise of leader completeness. A founder has not promised anything yet. */
    private void requireCommittedEntries(Member leader) {
        RaftEntry kept = committed.sharedWith(leader.raft.last());
        if (kept.equals(committed)) {
            return;
        }
        String loss =
                "node %d leads the metadata without the committed Raft entries %d to %d"
                        .formatted(leader.process.id, kept.index + 1, committed.index);
        if (Exemption.ERASED_RAFT_TAIL.appliesIf(mayLoseEntries) || state().nodes().isEmpty()) {
            time.note(loss);
        } else {
            time.fail(loss);
        }
        long version = versionsBefore.getOrDefault(kept.index + 1, log.lastKey());
        log.tailMap(version, false).clear();
        committed = kept;
        for (Member member : running.values()) {
            if (member.process.isAlive() && member.view().version() > version) {
                throw new AssertionError(
                        loss + ", which node " + member.process.id + " has applied");
            }
        }
    }

    /** Has the leader, and every member that it can reach, store its log. */
    private void replicate(Term now) {
        replicate(now, member -> true);
    }

    private void replicate(Term now, Predicate<Member> isInTime) {
        for (Member member : running.values()) {
            if (!receivesLog(member, now)) {
                continue;
            }
            if (member.raft.term() > now.first().term) {
                time.note("node " + member.process.id + " has a later term than the leader");
                now.leader().raft.meetTerm(member.raft.term());
                term = null;
            } else if (isInTime.test(member)) {
                member.raft.store(now.leader().raft, appended);
            }
        }
    }

    private boolean receivesLog(Member member, Term now) {
        return now.equals(term)
                && now.leader().process.isRunning()
                && follows(member.process.id, now.leader().process.id);
    }

    /**
     * Leaves a member that is about to lose its power in the middle of a write, half of the time.
     */
    void beforePowerCut(Member member) {
        Term now = term;
        if (now != null
                && receivesLog(member, now)
                && member.raft.term() == now.first().term
                && progress.nextBoolean()) {
            appended = appended.append(appended.term, Optional.empty());
            member.raft.storeUntilPowerCut(now.leader().raft, appended, 1 + progress.nextInt(2));
        }
    }

    /**
     * Returns whether that entry of the leader's term is committed. Each entry needs its own
     * majority, because the one before may have changed the voters.
     */
    private boolean commitThrough(Term now, RaftEntry last) {
        replicate(now);
        for (RaftEntry entry : last.after(committed.index)) {
            if (!now.equals(term)
                    || !hasMajority(now.leader(), voter -> voter.raft.last().equals(appended))) {
                return false;
            }
            versionsBefore.put(entry.index, state().version());
            committed = entry;
            entry.proposal.map(this::commit).ifPresent(now.takeovers()::onChange);
            replicate(now);
        }
        return true;
    }

    private void proposeSeal(Member leader, MetadataCommand seal) {
        leader.propose(seal)
                .thenRun(() -> termOf(leader).ifPresent(now -> now.takeovers().sealEnded(seal)));
    }

    /** Whether the leader has committed an entry of its own, and a majority still follows it. */
    private boolean isConfirmed(Term now) {
        return committed.index >= now.first().index
                && hasMajority(now.leader(), voter -> voter.raft.term() <= now.first().term);
    }

    /** Whether a voter can reach a majority that agrees, and agrees itself. */
    private boolean hasMajority(Member asking, Predicate<Member> agrees) {
        int count = 0;
        for (Member member : running.values()) {
            count += answers(member, asking) && agrees.test(member) ? 1 : 0;
        }
        return votes(asking) && agrees.test(asking) && count > voters().size() / 2;
    }

    /** The first node of a cluster is its own majority. */
    Set<Integer> voters() {
        return state().nodes().isEmpty() ? Set.of(FOUNDER) : voters.in(state());
    }

    private boolean answers(Member voter, Member asking) {
        return votes(voter) && network.connects(asking.process.id, voter.process.id);
    }

    private boolean follows(int id, int leader) {
        Member member = running.get(id);
        return member != null && isCurrent(member) && network.connects(leader, id);
    }

    private boolean votes(Member member) {
        return voters().contains(member.process.id) && isCurrent(member);
    }

    /**
     * Whether the member can write, and is neither an old copy nor a store that has yet to join.
     */
    private boolean isCurrent(Member member) {
        NodeMetadata registered = state().nodes().get(member.process.id);
        return member.process.isRunning()
                && !member.isLogStuck()
                && (registered == null
                        ? state().nodes().isEmpty() && member.process.id == FOUNDER
                        : member.continues(registered));
    }

    void takeOverFrom(Member leader, Set<Integer> starved) {
        termOf(leader).ifPresent(now -> now.takeovers().starved(starved));
    }

    private Optional<Term> termOf(Member leader) {
        return Optional.ofNullable(term).filter(now -> now.leader().equals(leader));
    }

    private Optional<Term> confirmedTermOf(Member leader) {
        return termOf(leader).filter(this::isConfirmed);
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
        appended = appended.append(appended.term, Optional.of(proposal));
        RaftEntry entry = appended;
        // If the leader fails before the commit, some members have the entry and others lack it.
        replicate(now.get(), member -> progress.nextBoolean());
        commitSoon(now.get(), entry, answer);
    }

    private void commitSoon(Term accepted, RaftEntry entry, Consumer<Outcome> answer) {
        long nanos = time.jitter(COMMIT_NANOS) + quorumDelayNanos(accepted.leader());
        accepted.leader().process.afterNanos(nanos, () -> tryToCommit(accepted, entry, answer));
    }

    private void tryToCommit(Term accepted, RaftEntry entry, Consumer<Outcome> answer) {
        if (!accepted.equals(term)) {
            return;
        }
        if (!commitThrough(accepted, entry)) {
            accepted.leader()
                    .process
                    .schedule(HEARTBEAT_MILLIS, () -> commitSoon(accepted, entry, answer));
            return;
        }
        Proposal proposal = entry.proposal.orElseThrow();
        accepted.takeovers().decided(proposal.id());
        spread(accepted.leader());
        state().outcomeOf(proposal.id()).ifPresent(answer);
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
                .filter(member -> answers(member, leader))
                .mapToLong(member -> network.raftDelayNanos(id, member.process.id))
                .sorted()
                .skip(voters().size() / 2)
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
