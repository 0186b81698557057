package io.walrus.metadata.raft.lease;

import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.metadata.raft.RaftMetadataOptions;
import io.walrus.metadata.raft.replication.PublishedView;
import io.walrus.metadata.raft.replication.RaftNode;
import io.walrus.metadata.raft.replication.SingleThreadExecutor;
import io.walrus.metadata.raft.replication.StateHashes;
import io.walrus.metadata.raft.storage.StoreIdentity;
import io.walrus.metadata.raft.transport.IncomingCall;
import io.walrus.metadata.raft.transport.MemberPort;
import io.walrus.metadata.raft.transport.PortMessages;
import io.walrus.metadata.raft.transport.PortNames;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Sends this node's heartbeats to the metadata leader, and passes on those that come in to the
 * {@link LeaseGranter}.
 *
 * <p>Runs on the owning thread, except where a method says otherwise. An answer brings hashes of
 * the leader's state: a node whose own state is another one stops.
 */
public final class Heartbeats {
    private static final int UNANSWERED_MAX = 10;

    private final StoreIdentity identity;
    private final RaftMetadataOptions options;
    private final RaftNode raftNode;
    private final LeaseKeeper lease;
    private final LeaseGranter leader;
    private final PublishedView published;
    private final StateHashes hashes;
    private final MemberPort port;
    private final SingleThreadExecutor executor;
    private final Consumer<Throwable> onFailure;
    private final MetadataCodec codec = new MetadataCodec();
    private int unanswered;

    public Heartbeats(
            StoreIdentity identity,
            RaftMetadataOptions options,
            RaftNode raftNode,
            LeaseKeeper lease,
            LeaseGranter leader,
            PublishedView published,
            StateHashes hashes,
            MemberPort port,
            SingleThreadExecutor executor,
            Consumer<Throwable> onFailure) {
        this.identity = identity;
        this.options = options;
        this.raftNode = raftNode;
        this.lease = lease;
        this.leader = leader;
        this.published = published;
        this.hashes = hashes;
        this.port = port;
        this.executor = executor;
        this.onFailure = onFailure;
    }

    /** Once a heartbeat period. */
    public void send() {
        if (unanswered >= UNANSWERED_MAX || awaitsRegistration()) {
            return;
        }
        PortMessages.Heartbeat heartbeat =
                new PortMessages.Heartbeat(
                        identity.nodeId(),
                        identity.storeId(),
                        lease.wantsLease() ? identity.boots() : PortMessages.Heartbeat.NO_LEASE,
                        ShortStanding.claim(lease.standing(), published.view().version()),
                        raftNode.lastLogIndex());
        long sentNanos = options.nanoClock().getAsLong();
        if (raftNode.isLeader()) {
            leader.heartbeat(heartbeat, sentNanos, reply -> answered(sentNanos, reply));
            return;
        }
        Optional<String> leaderName = raftNode.leaderName();
        if (leaderName.isEmpty()) {
            return;
        }
        unanswered++;
        port.callMember(
                        leaderName.get(),
                        PortNames.HEARTBEAT,
                        codec.encode("heartbeat", heartbeat),
                        options.leaseMillis())
                .whenCompleteAsync(
                        (reply, failure) -> {
                            unanswered--;
                            if (failure == null) {
                                answered(
                                        sentNanos,
                                        codec.decode(
                                                "alive",
                                                PortMessages.HeartbeatReply.class,
                                                reply.body()));
                            } else {
                                lease.ended(sentNanos);
                            }
                        },
                        executor);
    }

    /**
     * A new store does not vote before it has its registration, so it must not become a voter
     * sooner. A leader of any release promotes a learner only after a heartbeat.
     */
    private boolean awaitsRegistration() {
        return identity.stage() == StoreIdentity.Stage.JOINING
                && published
                        .view()
                        .node(identity.nodeId())
                        .filter(node -> node.storeId().equals(identity.storeId()))
                        .isEmpty();
    }

    private void answered(long sentNanos, PortMessages.HeartbeatReply reply) {
        Optional<PortMessages.StateHash> divergence = hashes.divergence(reply.marks());
        if (divergence.isPresent()) {
            onFailure.accept(
                    new IllegalStateException(
                            "this node's state at version "
                                    + divergence.get().version()
                                    + " differs from the leader's, so this node is stopping. Empty its"
                                    + " metadata directory and join again"));
            return;
        }
        lease.answered(sentNanos, reply);
    }

    /** Another node's heartbeat. Any thread; does not block. */
    public void received(IncomingCall call) {
        long receivedNanos = options.nanoClock().getAsLong();
        executor.execute(
                () ->
                        leader.heartbeat(
                                codec.decode(
                                        "heartbeat", PortMessages.Heartbeat.class, call.body()),
                                receivedNanos,
                                reply ->
                                        call.reply(
                                                PortNames.HEARTBEAT,
                                                codec.encode("alive", reply))));
    }
}
