package io.walrus.metadata.raft.membership;

import com.alipay.sofa.jraft.Status;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.raft.lease.LeaseGranter;
import io.walrus.metadata.raft.membership.VoterPlan.Condition;
import io.walrus.metadata.raft.membership.VoterPlan.Member;
import io.walrus.metadata.raft.replication.KnownMembers;
import io.walrus.metadata.raft.replication.PublishedView;
import io.walrus.metadata.raft.replication.RaftNode;
import io.walrus.metadata.raft.replication.SingleThreadExecutor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Changes who votes, as {@link VoterPlan} decides, and serializes those changes with joins and
 * removals.
 *
 * <p>JRaft cannot change a member's role, so the member is removed in one role and added in the
 * other. If the leader fails in between, the member notices and joins again ({@link RemovalCheck}).
 *
 * <p>Runs on the owning thread, on the leader.
 */
public final class Voters {
    private static final System.Logger LOG = System.getLogger(Voters.class.getName());

    /** A member that is at most this many entries behind is caught up. */
    static final long CAUGHT_UP_ENTRIES = 100;

    /** A restart takes less time than this, so it does not cost a member its vote. */
    static final long LOST_NANOS = Duration.ofMinutes(1).toNanos();

    /** A new leader waits for this many heartbeats, to learn who is up. So does a failed change. */
    private static final int PAUSE_TICKS = 10;

    /**
     * After this long, the next change may start. JRaft refuses it if this one is still running.
     */
    private static final long CHANGE_MILLIS_MAX = 10_000;

    private static final long NUDGE_MILLIS = 100;

    private final RaftNode raftNode;
    private final LeaseGranter leader;
    private final KnownMembers members;
    private final PublishedView published;
    private final SingleThreadExecutor executor;
    private final Function<MetadataCommand, CompletableFuture<Outcome>> propose;
    private CompletableFuture<Boolean> idle = CompletableFuture.completedFuture(true);
    private int pauseTicks = PAUSE_TICKS;

    public Voters(
            RaftNode raftNode,
            LeaseGranter leader,
            KnownMembers members,
            PublishedView published,
            SingleThreadExecutor executor,
            Function<MetadataCommand, CompletableFuture<Outcome>> propose) {
        this.raftNode = raftNode;
        this.leader = leader;
        this.members = members;
        this.published = published;
        this.executor = executor;
        this.propose = propose;
    }

    /** Starts the next change, if one is due. Call it once per heartbeat period. */
    public void tick() {
        if (!leader.leads()) {
            pauseTicks = PAUSE_TICKS;
        } else if (pauseTicks > 0) {
            pauseTicks--;
        } else if (!isChanging() && !raftNode.waitsForRoom()) {
            startNextChange();
        }
    }

    private void startNextChange() {
        List<String> registered =
                published.view().nodes().values().stream().map(NodeMetadata::raftName).toList();
        if (!registered.contains(raftNode.name())) {
            return;
        }
        for (String name : raftNode.configured()) {
            // A leader that removes itself can fail before it has given up its seat.
            if (!registered.contains(name)) {
                start("drop the removed member " + name, () -> remove(name));
                return;
            }
        }
        VoterPlan plan = plan();
        boolean isLimited = !hasEarlierRelease();
        Optional<Member> promoted =
                plan.toFillVacancy().or(() -> plan.toSwapIn().filter(learner -> isLimited));
        if (promoted.isPresent()) {
            Member learner = promoted.get();
            start("promote node " + learner.id() + " to voter", () -> promote(learner.raftName()));
        } else if (isLimited) {
            plan.toDemote()
                    .ifPresent(
                            voter ->
                                    start(
                                            "demote node " + voter.id() + " to learner",
                                            () -> demote(voter.raftName())));
        }
    }

    private void start(String what, Supplier<CompletableFuture<Status>> change) {
        LOG.log(System.Logger.Level.INFO, "Changing the Raft members to {0}", what);
        var _ =
                exclusively(change)
                        .whenCompleteAsync(
                                (status, failure) -> {
                                    if (failure != null || !status.isOk()) {
                                        pauseTicks = PAUSE_TICKS;
                                        LOG.log(
                                                System.Logger.Level.WARNING,
                                                "Cannot {0}, will retry: {1}",
                                                what,
                                                failure == null ? status : failure);
                                    }
                                },
                                executor);
    }

    boolean isChanging() {
        return !idle.isDone();
    }

    /** Runs a change of several steps once the changes before it have ended. */
    <T> CompletableFuture<T> exclusively(Supplier<CompletableFuture<T>> change) {
        CompletableFuture<Boolean> before = idle;
        var ended = new CompletableFuture<Boolean>();
        idle = ended;
        Function<Boolean, CompletableFuture<T>> run =
                ready -> {
                    executor.later(CHANGE_MILLIS_MAX, () -> ended.complete(false));
                    return change.get();
                };
        CompletableFuture<T> result =
                before.isDone() ? before.thenCompose(run) : before.thenComposeAsync(run, executor);
        return result.whenComplete((value, failure) -> ended.complete(true));
    }

    /** Returns whether a node that joins or restarts as a learner should become a voter. */
    boolean hasSeat() {
        return raftNode.voters().size() < VoterPlan.VOTERS_MAX || hasEarlierRelease();
    }

    /** Promotes a learner, if one is needed and available, to replace a node that is leaving. */
    CompletableFuture<Status> promoteSuccessorOf(int nodeId) {
        return plan().toSucceed(nodeId)
                .map(learner -> promote(learner.raftName()))
                .orElseGet(() -> CompletableFuture.completedFuture(Status.OK()));
    }

    /** Makes a learner a voter. If that fails, the member remains a learner. */
    CompletableFuture<Status> promote(String name) {
        return then(raftNode.removeLearner(name), () -> addVoterOrLearner(name));
    }

    /** Adds a voter. If it does not catch up, it is added as a learner, and the status says why. */
    CompletableFuture<Status> addVoterOrLearner(String name) {
        CompletableFuture<Status> added = raftNode.addVoter(name);
        nudgeUntil(added);
        return added.thenComposeAsync(
                status ->
                        status.isOk() || raftNode.configured().contains(name)
                                ? added
                                : raftNode.addLearner(name).thenApply(restored -> status),
                executor);
    }

    /** Takes a member out of the Raft group, whatever its role is. */
    CompletableFuture<Status> remove(String name) {
        return raftNode.learners().contains(name)
                ? raftNode.removeLearner(name)
                : raftNode.removeVoter(name);
    }

    private CompletableFuture<Status> demote(String name) {
        return then(raftNode.removeVoter(name), () -> raftNode.addLearner(name));
    }

    private CompletableFuture<Status> then(
            CompletableFuture<Status> first, Supplier<CompletableFuture<Status>> second) {
        return first.thenComposeAsync(status -> status.isOk() ? second.get() : first, executor);
    }

    /** JRaft notices that a new voter has caught up only at the next append, so one is made. */
    private void nudgeUntil(CompletableFuture<Status> added) {
        executor.later(
                NUDGE_MILLIS,
                () -> {
                    if (!added.isDone()) {
                        var _ = propose.apply(new MetadataCommand.Barrier());
                        nudgeUntil(added);
                    }
                });
    }

    /**
     * Earlier releases expect every member to vote. As leaders they would undo a demotion, and as
     * learners they would not notice that the leader is gone.
     */
    private boolean hasEarlierRelease() {
        ClusterMetadata view = published.view();
        return view.featureLevel() < FeatureLevel.OPERATIONS
                && view.nodes().values().stream()
                        .flatMapToInt(node -> members.levelOf(node.storeId()).stream())
                        .anyMatch(level -> level < FeatureLevel.OPERATIONS);
    }

    private VoterPlan plan() {
        ClusterMetadata view = published.view();
        List<String> voters = raftNode.voters();
        List<String> learners = raftNode.learners();
        long lastIndex = raftNode.lastLogIndex();
        List<Member> all = new ArrayList<>();
        int leaderId = 0;
        for (NodeMetadata node : view.nodes().values()) {
            String name = node.raftName();
            if (name.equals(raftNode.name())) {
                leaderId = node.id();
            }
            if (voters.contains(name) || learners.contains(name)) {
                String zone = view.traitsOf(node.id()).zone();
                Condition condition = conditionOf(node.id(), view, lastIndex);
                all.add(new Member(node.id(), name, zone, voters.contains(name), condition));
            }
        }
        return new VoterPlan(all, leaderId);
    }

    private Condition conditionOf(int nodeId, ClusterMetadata view, long lastIndex) {
        if (leader.silenceNanos(nodeId) > LOST_NANOS) {
            return Condition.LOST;
        }
        if (!leader.isResponsive(nodeId)
                || lastIndex - leader.lastIndexOf(nodeId) > CAUGHT_UP_ENTRIES) {
            return Condition.UNAVAILABLE;
        }
        return view.isDraining(nodeId) ? Condition.DRAINING : Condition.HEALTHY;
    }
}
