package io.walrus.metadata.raft.membership;

import com.alipay.sofa.jraft.Status;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.MetadataCommand.ExpelNode;
import io.walrus.metadata.MetadataCommand.RemoveNode;
import io.walrus.metadata.MetadataCommand.RetireNode;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.raft.lease.LeaseGranter;
import io.walrus.metadata.raft.replication.PublishedView;
import io.walrus.metadata.raft.replication.RaftNode;
import io.walrus.metadata.raft.replication.SingleThreadExecutor;
import io.walrus.metadata.raft.transport.PortNames;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * How the leader takes nodes out of the cluster, and hands its role to another one.
 *
 * <p>Runs on the owning thread, on the leader.
 */
public final class MemberRemoval {
    private final RaftNode raftNode;
    private final LeaseGranter leader;
    private final Voters voters;
    private final PublishedView published;
    private final SingleThreadExecutor executor;
    private final Function<MetadataCommand, CompletableFuture<Outcome>> propose;

    /** The last removal. The next one must see its result to know which entries would be left. */
    private CompletableFuture<Outcome> removal = CompletableFuture.completedFuture(null);

    public MemberRemoval(
            RaftNode raftNode,
            LeaseGranter leader,
            Voters voters,
            PublishedView published,
            SingleThreadExecutor executor,
            Function<MetadataCommand, CompletableFuture<Outcome>> propose) {
        this.raftNode = raftNode;
        this.leader = leader;
        this.voters = voters;
        this.published = published;
        this.executor = executor;
        this.propose = propose;
    }

    /**
     * Removes a node from the members, then from the state; the outcome once both are done.
     *
     * @param how the name of the request; {@code RETIRE} and {@code EXPEL_UNNEEDED} remove only a
     *     node that holds nothing that others do not have
     */
    CompletableFuture<Outcome> remove(String how, int nodeId) {
        ClusterMetadata view = published.view();
        NodeMetadata node = view.nodes().get(nodeId);
        if (node == null) {
            return CompletableFuture.completedFuture(new Outcome.Applied(view.version(), false));
        }
        return switch (how) {
            case PortNames.EXPEL -> expel(view, node, Optional::empty);
            case PortNames.EXPEL_UNNEEDED -> expel(view, node, () -> neededBecause(node));
            case PortNames.RETIRE -> retire(node);
            default -> leave(node, new RemoveNode(nodeId, node.storeId()));
        };
    }

    private CompletableFuture<Outcome> retire(NodeMetadata node) {
        return neededForSealBecause(node)
                .map(CompletableFuture::completedFuture)
                .orElseGet(() -> leave(node, new RetireNode(node.id(), node.storeId())));
    }

    private CompletableFuture<Outcome> leave(NodeMetadata node, MetadataCommand remove) {
        Optional<Outcome> refusal = published.view().refusalOf(remove);
        if (refusal.isPresent()) {
            return CompletableFuture.completedFuture(refusal.get());
        }
        return raftNode.voters().equals(List.of(node.raftName()))
                ? refused(RefusalCode.NODE_IN_USE, "another voter", "it is the last one")
                : start(node, remove);
    }

    /** What it wrote and nobody else has; a dead node writes nothing more. */
    private Optional<Outcome> neededBecause(NodeMetadata node) {
        return onlyCopy(node, published.view().onlyAt(node.id(), node.storeId()));
    }

    /** The command itself checks sealed segments, and those that the node leads. */
    private Optional<Outcome> neededForSealBecause(NodeMetadata node) {
        ClusterMetadata view = published.view();
        Predicate<SegmentMetadata> isFollowed =
                segment ->
                        segment.state() != SegmentState.SEALED && segment.leaderNode() != node.id();
        return onlyCopy(
                node,
                view.onlyAt(node.id(), node.storeId()).stream()
                        .filter(id -> view.segment(id).filter(isFollowed).isPresent())
                        .toList());
    }

    private static Optional<Outcome> onlyCopy(NodeMetadata node, List<SegmentId> held) {
        return held.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        new Outcome.Refused(
                                RefusalCode.ONLY_COPY,
                                "that others have all entries of node " + node.id(),
                                "%d %s (%s %d)"
                                        .formatted(
                                                held.size(),
                                                held.size() == 1 ? "segment" : "segments",
                                                held.get(0).topic(),
                                                held.get(0).number())));
    }

    /** Removes a node that is down. A live node is refused as such, even if it is also needed. */
    private CompletableFuture<Outcome> expel(
            ClusterMetadata view, NodeMetadata node, Supplier<Optional<Outcome>> whyNeeded) {
        boolean isOurselves = node.raftName().equals(raftNode.name());
        if (isOurselves || leader.mayHold(node.id())) {
            return refused(RefusalCode.NODE_ALIVE, "a node that is down", "it answers");
        }
        MetadataCommand expel = new ExpelNode(node.id(), node.storeId());
        Optional<Outcome> refusal = whyNeeded.get().or(() -> view.refusalOf(expel));
        return refusal.isPresent()
                ? CompletableFuture.completedFuture(refusal.get())
                : start(node, expel);
    }

    private static CompletableFuture<Outcome> refused(
            RefusalCode code, String expected, String found) {
        return CompletableFuture.completedFuture(new Outcome.Refused(code, expected, found));
    }

    private CompletableFuture<Outcome> start(NodeMetadata node, MetadataCommand remove) {
        if (!removal.isDone()) {
            return refused(
                    RefusalCode.NO_LEADER, "one removal at a time", "another one in progress");
        }
        // The successor votes first, because the node may be needed for the live majority.
        removal =
                voters.exclusively(
                        () ->
                                voters.promoteSuccessorOf(node.id())
                                        .thenComposeAsync(
                                                promoted -> removeNow(node, remove), executor));
        return removal;
    }

    private CompletableFuture<Outcome> removeNow(NodeMetadata node, MetadataCommand remove) {
        String name = node.raftName();
        boolean isVoter = raftNode.voters().contains(name);
        // The command first where the leader itself leaves: it does not lead any more afterwards.
        if (name.equals(raftNode.name())) {
            return propose.apply(remove)
                    .thenComposeAsync(
                            outcome ->
                                    outcome.isApplied()
                                            ? voters.remove(name).thenApply(status -> outcome)
                                            : CompletableFuture.completedFuture(outcome),
                            executor);
        }
        if (!raftNode.configured().contains(name)) {
            return propose.apply(remove);
        }
        return voters.remove(name)
                .thenComposeAsync(
                        status ->
                                status.isOk()
                                        ? removeMember(remove, name, isVoter)
                                        : CompletableFuture.completedFuture(
                                                new Outcome.Refused(
                                                        RefusalCode.NO_LEADER,
                                                        "a membership change",
                                                        status.getErrorMsg())),
                        executor);
    }

    /** What was written between the look and the command may forbid it: the node is added again. */
    private CompletableFuture<Outcome> removeMember(
            MetadataCommand remove, String name, boolean wasVoter) {
        Supplier<CompletableFuture<Status>> restore =
                () -> wasVoter ? voters.addVoterOrLearner(name) : raftNode.addLearner(name);
        return propose.apply(remove)
                .thenComposeAsync(
                        outcome ->
                                outcome instanceof Outcome.Refused
                                        ? restore.get().thenApply(status -> outcome)
                                        : CompletableFuture.completedFuture(outcome),
                        executor);
    }

    /** Hands the leadership of this node to that voter; what is in the way, if it cannot be. */
    public Optional<String> transfer(int nodeId) {
        Optional<NodeMetadata> node = published.view().node(nodeId);
        if (node.isEmpty() || !raftNode.voters().contains(node.get().raftName())) {
            return Optional.of("node " + nodeId + " is not a voter");
        }
        if (node.get().raftName().equals(raftNode.name())) {
            return Optional.empty();
        }
        Status status = raftNode.transferTo(node.get().raftName());
        return status.isOk() ? Optional.empty() : Optional.of(status.getErrorMsg());
    }
}
