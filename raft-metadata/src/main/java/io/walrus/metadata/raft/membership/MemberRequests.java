package io.walrus.metadata.raft.membership;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.ProposalId;
import io.walrus.metadata.RefusalCode;
import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.metadata.raft.replication.KnownMembers;
import io.walrus.metadata.raft.replication.PendingRequests;
import io.walrus.metadata.raft.replication.PublishedView;
import io.walrus.metadata.raft.replication.RaftNode;
import io.walrus.metadata.raft.replication.SingleThreadExecutor;
import io.walrus.metadata.raft.storage.StoreIdentity;
import io.walrus.metadata.raft.transport.Callee;
import io.walrus.metadata.raft.transport.IncomingCall;
import io.walrus.metadata.raft.transport.MemberPort;
import io.walrus.metadata.raft.transport.PortMessages;
import io.walrus.metadata.raft.transport.PortNames;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * What is asked of the leader about the members, here or over the wire: that one comes or goes, or
 * that another one leads. Any member may be asked, and passes it on once.
 *
 * <p>Runs on the owning thread, except where a method says otherwise.
 */
public final class MemberRequests {

    /** The ways to take a node out of the cluster. */
    private static final List<String> REMOVALS =
            List.of(PortNames.LEAVE, PortNames.RETIRE, PortNames.EXPEL, PortNames.EXPEL_UNNEEDED);

    private static final long TRANSFER_MILLIS = 2_000;
    private static final String STOPPED = "this member stopped before it received a response";

    private final StoreIdentity identity;
    private final long timeoutMillis;
    private final RaftNode raftNode;
    private final MemberAdmission admission;
    private final MemberRemoval removal;
    private final PublishedView published;
    private final SingleThreadExecutor executor;
    private final PendingRequests pending;
    private final MemberPort port;
    private final KnownMembers members;
    private final MetadataCodec codec = new MetadataCodec();

    private int othersAsked;

    public MemberRequests(
            StoreIdentity identity,
            long timeoutMillis,
            RaftNode raftNode,
            MemberAdmission admission,
            MemberRemoval removal,
            PublishedView published,
            SingleThreadExecutor executor,
            PendingRequests pending,
            MemberPort port,
            KnownMembers members) {
        this.identity = identity;
        this.timeoutMillis = timeoutMillis;
        this.raftNode = raftNode;
        this.admission = admission;
        this.removal = removal;
        this.published = published;
        this.executor = executor;
        this.pending = pending;
        this.port = port;
        this.members = members;
    }

    /** What other members ask is answered from now on. */
    public void register() {
        for (String removal : REMOVALS) {
            port.handle(removal, call -> executor.execute(() -> removalAsked(call)));
        }
        port.handle(PortNames.JOIN, call -> executor.execute(() -> joinAsked(call)));
        port.handle(PortNames.TRANSFER, call -> executor.execute(() -> transferAsked(call)));
    }

    /**
     * Asks the leader to let this node in, or whoever is at that address while none is known; the
     * answer, or a failure, on the owning thread.
     */
    CompletableFuture<PortMessages.JoinReply> join(NodeMetadata self, Optional<String> address) {
        if (raftNode.isLeader()) {
            return CompletableFuture.completedFuture(admission.join(self));
        }
        byte[] body = codec.encode("join", new PortMessages.JoinRequest(self));
        String leader = raftNode.leaderName().orElse("");
        Callee callee = new Callee(leader, levelOf(self));
        return port.call(
                        address.orElseGet(() -> members.addressOf(leader)),
                        callee,
                        PortNames.JOIN,
                        body,
                        2_000)
                .thenApplyAsync(
                        reply -> codec.decode("joined", PortMessages.JoinReply.class, reply.body()),
                        executor);
    }

    /** What a member has to understand to read that node's request. */
    private static int levelOf(NodeMetadata node) {
        return new MetadataCommand.RegisterNode(node, "").featureLevel();
    }

    /** Removes a node in one of the ways in {@link #REMOVALS}. Any thread. */
    public CompletableFuture<Outcome> remove(String how, int nodeId) {
        return pending.ask(
                result -> removeHereOrThere(how, nodeId, result),
                result -> result.complete(unknown(STOPPED)));
    }

    /** Any thread. */
    public CompletableFuture<Void> transfer(int nodeId) {
        return pending.ask(
                result -> transferHereOrThere(nodeId, result),
                result -> result.completeExceptionally(new IllegalStateException(STOPPED)));
    }

    private void joinAsked(IncomingCall call) {
        PortMessages.JoinRequest request =
                codec.decode("join", PortMessages.JoinRequest.class, call.body());
        if (raftNode.isLeader()) {
            call.reply(PortNames.JOIN, codec.encode("joined", admission.join(request.node())));
            return;
        }
        forward(call, levelOf(request.node()));
    }

    private void removalAsked(IncomingCall call) {
        if (!raftNode.isLeader()) {
            forward(call);
            return;
        }
        PortMessages.LeaveRequest request =
                codec.decode("leave", PortMessages.LeaveRequest.class, call.body());
        removal.remove(call.name(), request.nodeId())
                .whenComplete(
                        (outcome, failure) -> {
                            if (failure == null) {
                                call.reply(call.name(), codec.encodeOutcome(outcome));
                            } else {
                                call.fail(String.valueOf(failure));
                            }
                        });
    }

    private void transferAsked(IncomingCall call) {
        PortMessages.TransferRequest request =
                codec.decode("transfer", PortMessages.TransferRequest.class, call.body());
        Optional<String> problem = removal.transfer(request.nodeId());
        if (problem.isPresent()) {
            call.fail(problem.get());
        } else {
            call.reply(PortNames.TRANSFER, new byte[0]);
        }
    }

    /**
     * A joining node may ask any member; the request is passed on once, to the leader this member
     * knows.
     */
    public void forward(IncomingCall call) {
        forward(call, FeatureLevel.FIRST);
    }

    /** The same for what only a leader of that {@link FeatureLevel} understands. */
    public void forward(IncomingCall call, int featureLevel) {
        Optional<String> leader = raftNode.leaderName();
        if (leader.isEmpty() || leader.get().equals(raftNode.name())) {
            call.fail("no leader is known here");
            return;
        }
        port.callMember(new Callee(leader.get(), featureLevel), call.name(), call.body(), 2_000)
                .whenComplete(
                        (reply, failure) -> {
                            if (failure == null) {
                                call.reply(reply.name(), reply.body());
                            } else {
                                call.fail(String.valueOf(failure.getMessage()));
                            }
                        });
    }

    private void removeHereOrThere(String how, int nodeId, CompletableFuture<Outcome> result) {
        if (raftNode.isLeader()) {
            removal.remove(how, nodeId)
                    .whenComplete((outcome, failure) -> tell(result, outcome, failure));
            return;
        }
        Optional<String> asked = raftNode.leaderName().or(this::anyOther);
        if (asked.isEmpty()) {
            result.complete(
                    new Outcome.Refused(
                            RefusalCode.NO_LEADER, "a metadata leader", "none is known"));
            return;
        }
        byte[] body = codec.encode("leave", new PortMessages.LeaveRequest(nodeId));
        port.callMember(asked.get(), how, body, timeoutMillis)
                .thenApply(reply -> codec.decodeOutcome(reply.body()))
                .whenComplete((outcome, failure) -> tell(result, outcome, failure));
    }

    /** A node that has left no longer hears from the leader; the other members do. */
    private Optional<String> anyOther() {
        List<String> others =
                published.view().nodes().values().stream()
                        .map(NodeMetadata::raftName)
                        .filter(other -> !other.equals(raftNode.name()))
                        .toList();
        return others.isEmpty()
                ? Optional.empty()
                : Optional.of(others.get(Math.floorMod(othersAsked++, others.size())));
    }

    private void tell(CompletableFuture<Outcome> result, Outcome outcome, Throwable failure) {
        result.complete(failure == null ? outcome : unknown(String.valueOf(failure.getMessage())));
    }

    private Outcome unknown(String why) {
        return new Outcome.Unknown(new ProposalId(identity.nodeId(), identity.storeId(), 0), why);
    }

    private void transferHereOrThere(int nodeId, CompletableFuture<Void> result) {
        if (raftNode.isLeader()) {
            Optional<String> problem = removal.transfer(nodeId);
            if (problem.isPresent()) {
                result.completeExceptionally(new IllegalStateException(problem.get()));
            } else {
                result.complete(null);
            }
            return;
        }
        Optional<String> leader = raftNode.leaderName();
        if (leader.isEmpty()) {
            result.completeExceptionally(new IllegalStateException("no leader is known"));
            return;
        }
        byte[] body = codec.encode("transfer", new PortMessages.TransferRequest(nodeId));
        port.callMember(leader.get(), PortNames.TRANSFER, body, TRANSFER_MILLIS)
                .whenComplete(
                        (reply, failure) -> {
                            if (failure == null) {
                                result.complete(null);
                            } else {
                                result.completeExceptionally(failure);
                            }
                        });
    }
}
