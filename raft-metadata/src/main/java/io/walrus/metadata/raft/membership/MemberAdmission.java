package io.walrus.metadata.raft.membership;

import com.alipay.sofa.jraft.Status;
import io.walrus.metadata.AccessPolicy;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.FoundCluster;
import io.walrus.metadata.MetadataCommand.RegisterNode;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.raft.lease.LeaseGranter;
import io.walrus.metadata.raft.replication.BootWitness;
import io.walrus.metadata.raft.replication.FeatureGate;
import io.walrus.metadata.raft.replication.KnownMembers;
import io.walrus.metadata.raft.replication.PublishedView;
import io.walrus.metadata.raft.replication.RaftNode;
import io.walrus.metadata.raft.replication.SingleThreadExecutor;
import io.walrus.metadata.raft.transport.MemberPort;
import io.walrus.metadata.raft.transport.PortMessages;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * How the leader lets nodes in. A join is a question that the node repeats; each time the leader
 * looks how far it is and takes the next step, so that a new leader, or the same one restarted,
 * goes on where the old one was.
 *
 * <p>Runs on the owning thread, on the leader. One change of the members at a time.
 */
public final class MemberAdmission {
    private static final System.Logger LOG = System.getLogger(MemberAdmission.class.getName());

    /**
     * A step that has not answered for this long never will; the next one is refused by the library
     * if it still runs.
     */
    private static final long BUSY_NANOS_MAX = 10_000_000_000L;

    private final FoundCluster founding;
    private final int initialLevel;
    private final RaftNode raftNode;
    private final LeaseGranter leader;
    private final Voters voters;
    private final FeatureGate features;
    private final KnownMembers members;
    private final BootWitness witness;
    private final MemberPort port;
    private final PublishedView published;
    private final SingleThreadExecutor executor;
    private final Function<MetadataCommand, CompletableFuture<Outcome>> propose;
    private long busySinceNanos;
    private boolean busy;
    private String lastProblem = "";

    public MemberAdmission(
            FoundCluster founding,
            int initialLevel,
            RaftNode raftNode,
            LeaseGranter leader,
            Voters voters,
            FeatureGate features,
            KnownMembers members,
            BootWitness witness,
            MemberPort port,
            PublishedView published,
            SingleThreadExecutor executor,
            Function<MetadataCommand, CompletableFuture<Outcome>> propose) {
        this.founding = founding;
        this.initialLevel = initialLevel;
        this.raftNode = raftNode;
        this.leader = leader;
        this.voters = voters;
        this.features = features;
        this.members = members;
        this.witness = witness;
        this.port = port;
        this.published = published;
        this.executor = executor;
        this.propose = propose;
    }

    /** The next step of a node that wants to be in; takes it without waiting for it. */
    PortMessages.JoinReply join(NodeMetadata node) {
        boolean isStuck = busy && System.nanoTime() - busySinceNanos > BUSY_NANOS_MAX;
        if ((busy && !isStuck) || voters.isChanging()) {
            return waiting("another membership change is in progress");
        }
        // After a restart, the view looks new until the log has been replayed.
        boolean hasReplayed = leader.leads();
        ClusterMetadata view = published.view();
        if (view.clusterId().isEmpty()) {
            return hasReplayed
                    ? step("the cluster is being created", () -> propose.apply(founding))
                    : waiting("the leader is taking over");
        }
        int level = Math.min(initialLevel, members.foundersLevel());
        // A recovered cluster can be without members too, but it keeps its level with its topics.
        boolean isNew = view.nodes().isEmpty() && view.topics().isEmpty();
        if (isNew && level >= FeatureLevel.SIZES && level > view.featureLevel()) {
            if (!hasReplayed) {
                return waiting("the leader is taking over");
            }
            return step(
                    "the cluster is being created",
                    () -> propose.apply(new MetadataCommand.UseFeatureLevel(level)));
        }
        Optional<PortMessages.JoinReply> isNotUnderstood = withoutWhatTheClusterUses(node);
        if (isNotUnderstood.isPresent()) {
            return isNotUnderstood.get();
        }
        Optional<String> conflict = conflictOf(view, node);
        if (conflict.isPresent()) {
            return new PortMessages.JoinReply(PortMessages.JoinReply.REFUSED, conflict.get());
        }
        Optional<NodeMetadata> before = view.node(node.id());
        boolean replaces = before.isPresent() && !before.get().storeId().equals(node.storeId());
        Optional<String> risk =
                before.isEmpty() || replaces ? riskToVerifiers(view, node) : Optional.empty();
        if (risk.isPresent()) {
            return waiting(risk.get());
        }
        if (replaces) {
            return replace(before.get(), node);
        }
        boolean isRestart = before.isPresent() && before.get().boot() != node.boot();
        if (isRestart && !node.raftName().equals(raftNode.name()) && !witness.vouchesFor(node)) {
            // A request may have been forwarded. Only the node's own hello has its boot history.
            port.isUsable(node.raftAddress());
            return waiting("the leader has not confirmed that its directory is the current one");
        }
        Optional<PortMessages.JoinReply> isElsewhere = leader.elsewhere(node);
        if (isElsewhere.isPresent()) {
            return isElsewhere.get();
        }
        if (!before.equals(Optional.of(node))) {
            return step(
                    "the node is being registered",
                    () -> propose.apply(new RegisterNode(node, "")));
        }
        return admit(node);
    }

    /**
     * An old member that asks through another one, or just before a new command is applied, has not
     * met anybody yet who would have refused it.
     */
    private Optional<PortMessages.JoinReply> withoutWhatTheClusterUses(NodeMetadata node) {
        OptionalInt said = members.levelOf(node.storeId());
        int level = said.orElse(FeatureLevel.FIRST);
        if (level == FeatureLevel.NEWEST) {
            return Optional.empty();
        }
        if (!leader.leads()) {
            return Optional.of(waiting("the leader is taking over"));
        }
        if (level >= features.level()) {
            return Optional.empty();
        }
        port.isUsable(node.raftAddress());
        return Optional.of(
                said.isEmpty()
                        ? waiting("it has not reported its feature level yet")
                        : new PortMessages.JoinReply(
                                PortMessages.JoinReply.REFUSED,
                                "the cluster uses feature level %d, but this node's release supports only %d: start it with the same release as the other nodes"
                                        .formatted(features.level(), level)));
    }

    /**
     * Returns why a new store must not receive the metadata yet. An existing member checks its own
     * settings once it has caught up.
     */
    private Optional<String> riskToVerifiers(ClusterMetadata view, NodeMetadata node) {
        Stream<String> addresses =
                Stream.concat(Stream.of(node), view.nodes().values().stream())
                        .map(NodeMetadata::raftAddress);
        if (node.raftName().equals(raftNode.name()) || !AccessPolicy.needsTlsBetween(addresses)) {
            return Optional.empty();
        }
        if (!leader.leads()) {
            // The view may lack the users until the log has been replayed.
            return Optional.of("the leader is taking over");
        }
        return view.access().users().isEmpty() || port.isEncrypted(node.raftAddress())
                ? Optional.empty()
                : Optional.of(
                        "the metadata contains password verifiers, and the leader has no TLS connection to %s; check that address, and start all nodes with --tls-cert, --tls-key and --raft-tls required"
                                .formatted(node.raftAddress()));
    }

    /** The address of a member that is silent may have been given to another machine. */
    private Optional<String> conflictOf(ClusterMetadata view, NodeMetadata node) {
        for (NodeMetadata other : view.nodes().values()) {
            if (other.id() == node.id()) {
                continue;
            }
            if (other.raftName().equals(node.raftName())) {
                return Optional.of(
                        "%s is already the Raft name of node %d; start with an empty directory"
                                .formatted(node.raftName(), other.id()));
            }
            String where = members.addressOf(other.raftName());
            if (where.equals(node.raftAddress()) && leader.mayHold(other.id())) {
                return Optional.of(
                        "%s is the address of node %d, which is alive; use another port"
                                .formatted(node.raftAddress(), other.id()));
            }
        }
        return Optional.empty();
    }

    /**
     * A store that is gone must be out of the voters before a new one takes its id: an empty log
     * must never vote for a full one.
     */
    private PortMessages.JoinReply replace(NodeMetadata old, NodeMetadata node) {
        if (leader.mayHold(old.id())) {
            return waiting("node " + old.id() + " was recently alive with store " + old.storeId());
        }
        if (raftNode.configured().contains(old.raftName())) {
            return change("the lost store is being removed", () -> voters.remove(old.raftName()));
        }
        return step(
                "the new store is being registered",
                () -> propose.apply(new RegisterNode(node, old.storeId())));
    }

    private PortMessages.JoinReply admit(NodeMetadata node) {
        String name = node.raftName();
        if (raftNode.voters().contains(name)) {
            return raftNode.isAgreedOn(name)
                    ? new PortMessages.JoinReply(PortMessages.JoinReply.IN, "a voter")
                    : waiting("its promotion to voter is being committed");
        }
        if (!raftNode.learners().contains(name)) {
            return change("it is being added as a learner", () -> raftNode.addLearner(name));
        }
        long behind = raftNode.lastLogIndex() - leader.lastIndexOf(node.id());
        if (leader.lastIndexOf(node.id()) < 0 || behind > Voters.CAUGHT_UP_ENTRIES) {
            return waiting("it is " + behind + " entries behind");
        }
        return voters.hasSeat()
                ? change("it is being promoted to voter", () -> voters.promote(name))
                : new PortMessages.JoinReply(PortMessages.JoinReply.IN, "a learner");
    }

    private PortMessages.JoinReply step(String what, Supplier<CompletableFuture<Outcome>> step) {
        return start(what, step, Outcome::isApplied);
    }

    private PortMessages.JoinReply change(String what, Supplier<CompletableFuture<Status>> change) {
        return start(what, () -> voters.exclusively(change), Status::isOk);
    }

    private <T> PortMessages.JoinReply start(
            String what, Supplier<CompletableFuture<T>> work, Predicate<T> isSuccess) {
        busy = true;
        busySinceNanos = System.nanoTime();
        work.get()
                .whenCompleteAsync(
                        (result, failure) -> {
                            busy = false;
                            boolean isDone = failure == null && isSuccess.test(result);
                            ended(what, isDone ? "" : textOf(result, failure));
                        },
                        executor);
        return waiting(what + lastProblem);
    }

    private static String textOf(Object result, Throwable failure) {
        if (failure != null) {
            return failure.toString();
        }
        return result instanceof Outcome.Refused refused ? refused.message() : result.toString();
    }

    /** The node repeats its question many times a second: the same answer is logged once. */
    private void ended(String what, String problem) {
        String now = problem.isEmpty() ? "" : "; before: " + problem;
        if (!now.isEmpty() && !now.equals(lastProblem)) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "A step in the admission of a node failed and will be retried ({0}): {1}",
                    what,
                    problem);
        }
        lastProblem = now;
    }

    private static PortMessages.JoinReply waiting(String detail) {
        return new PortMessages.JoinReply(PortMessages.JoinReply.WAIT, detail);
    }
}
