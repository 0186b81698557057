package io.walrus.metadata.raft.membership;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.metadata.raft.NodeRemovedException;
import io.walrus.metadata.raft.RaftMetadataOptions;
import io.walrus.metadata.raft.replication.KnownMembers;
import io.walrus.metadata.raft.replication.PublishedView;
import io.walrus.metadata.raft.replication.RaftNode;
import io.walrus.metadata.raft.replication.SingleThreadExecutor;
import io.walrus.metadata.raft.storage.StoreIdentity;
import io.walrus.metadata.raft.transport.IncomingCall;
import io.walrus.metadata.raft.transport.MemberPort;
import io.walrus.metadata.raft.transport.PortFrame;
import io.walrus.metadata.raft.transport.PortMessages;
import io.walrus.metadata.raft.transport.PortNames;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Whether this node still belongs to its cluster. Nobody notifies a removed node: no leader talks
 * to it any more, and it would wait for one for ever. So a member that has heard of no leader for a
 * while asks the members it knows, one after the other.
 *
 * <p>Only a leader that a majority confirms answers, out of a state that is then as new as the
 * question: a member that lags behind passes the question on, and one that is cut off says nothing.
 * A node asks only after it was a member once, so that "not known" means "removed".
 *
 * <p>The answer may also be that it is a member, and still no leader talks to it: a removal was
 * given up between its two steps. After the time in which its second step may still come, the node
 * has to join again.
 *
 * <p>Runs on the owning thread.
 */
public final class RemovalCheck {
    private static final long SILENCE_NANOS = 1_000_000_000L;
    private static final long ASK_EVERY_NANOS = 500_000_000L;
    private static final long ANSWER_MILLIS = 2_000;
    private static final int TOLD_OF_MAX = 64;

    private final StoreIdentity identity;
    private final RaftNode raftNode;
    private final KnownMembers knownMembers;
    private final RaftMetadataOptions options;
    private final SingleThreadExecutor executor;
    private final MemberPort port;
    private final PublishedView published;
    private final String ownAddress;
    private final MetadataCodec codec = new MetadataCodec();
    private final Set<String> toldOf = new LinkedHashSet<>();
    private long heardNanos;
    private long askedNanos;
    private final long removalNanosMax;
    private int asked;
    private boolean isConfirmed;
    private String lastAnswer = "no member has been contacted yet";

    public RemovalCheck(
            StoreIdentity identity,
            RaftNode raftNode,
            KnownMembers knownMembers,
            RaftMetadataOptions options,
            SingleThreadExecutor executor,
            MemberPort port,
            PublishedView published,
            String ownAddress) {
        this.identity = identity;
        this.raftNode = raftNode;
        this.knownMembers = knownMembers;
        this.options = options;
        this.executor = executor;
        this.port = port;
        this.published = published;
        this.ownAddress = ownAddress;
        this.heardNanos = options.nanoClock().getAsLong();
        this.askedNanos = heardNanos;
        this.removalNanosMax = TimeUnit.MILLISECONDS.toNanos(2 * options.proposalTimeoutMillis());
    }

    /** Whether the cluster has said, since this start, that it still counts this node in. */
    public boolean isConfirmed() {
        return isConfirmed;
    }

    /** What came of the last question, for people. */
    String lastAnswer() {
        return lastAnswer;
    }

    /**
     * Where other members are, as far as anything on this node's disk, in its settings or from
     * other members tells.
     */
    public List<String> others() {
        Set<String> addresses = new LinkedHashSet<>(options.join());
        members().forEach(name -> addresses.add(knownMembers.addressOf(name)));
        addresses.addAll(toldOf);
        addresses.remove(ownAddress);
        return new ArrayList<>(addresses);
    }

    /** Names of the members of this node's cluster, let in or not yet, itself among them. */
    public Set<String> members() {
        Set<String> names = new LinkedHashSet<>(raftNode.configured());
        published.view().nodes().values().stream().map(NodeMetadata::raftName).forEach(names::add);
        return names;
    }

    /** Once a heartbeat period: asks, if it is time to, on behalf of one who was a member once. */
    public void tick(BooleanSupplier wasMember, Consumer<Throwable> onRemoved, Runnable onLeftOut) {
        long now = options.nanoClock().getAsLong();
        if (raftNode.isLeader() || raftNode.leaderName().isPresent()) {
            heardNanos = now;
            toldOf.clear();
            return;
        }
        callOthers();
        List<String> others = others();
        if (now - askedNanos <= ASK_EVERY_NANOS || others.isEmpty()) {
            return;
        }
        askedNanos = now;
        String address = others.get(asked++ % others.size());
        askForMembers(address);
        if (now - heardNanos > SILENCE_NANOS && wasMember.getAsBoolean()) {
            ask(address, onRemoved, onLeftOut);
        }
    }

    /**
     * Members that all came back at new addresses may know one other each. What is told is only
     * where to call: who is there has to prove itself.
     */
    private void askForMembers(String address) {
        port.call(address, PortNames.MEMBERS, codec.encode("members", "?"), ANSWER_MILLIS)
                .thenAcceptAsync(
                        reply ->
                                codec
                                        .decode(
                                                "members",
                                                PortMessages.MembersReply.class,
                                                reply.body())
                                        .addresses()
                                        .stream()
                                        .limit(TOLD_OF_MAX)
                                        .forEach(toldOf::add),
                        executor);
    }

    /**
     * A leader calls who is missing ten times a second; without one, everybody does. So a member
     * that comes back is heard at once, and one that comes back without its directory is told so
     * before it serves anybody.
     */
    private void callOthers() {
        others().forEach(port::isUsable);
    }

    private void ask(String address, Consumer<Throwable> onRemoved, Runnable onLeftOut) {
        byte[] body =
                codec.encode(
                        "belonging",
                        new PortMessages.IsMemberRequest(identity.nodeId(), identity.storeId()));
        port.call(address, PortNames.IS_MEMBER, body, ANSWER_MILLIS)
                .whenCompleteAsync(
                        (reply, failure) -> answered(address, reply, failure, onRemoved, onLeftOut),
                        executor);
    }

    private void answered(
            String address,
            PortFrame reply,
            Throwable failure,
            Consumer<Throwable> onRemoved,
            Runnable onLeftOut) {
        if (failure != null) {
            lastAnswer = address + ": " + failure.getMessage();
            return;
        }
        PortMessages.IsMemberReply said =
                codec.decode("belongs", PortMessages.IsMemberReply.class, reply.body());
        lastAnswer = address + ": " + said.detail();
        isConfirmed = said.belongs();
        if (!said.belongs()) {
            onRemoved.accept(new NodeRemovedException(identity.nodeId(), said.detail(), address));
        } else if (options.nanoClock().getAsLong() - heardNanos > removalNanosMax) {
            onLeftOut.run();
        }
    }

    /** Somebody asks whether it is still in. */
    public void asked(IncomingCall call) {
        PortMessages.IsMemberRequest request =
                codec.decode("belonging", PortMessages.IsMemberRequest.class, call.body());
        raftNode.confirmLeadership(
                isSure -> {
                    if (isSure) {
                        executor.execute(() -> answer(call, request));
                    } else {
                        call.fail("a majority has not confirmed a leader");
                    }
                });
    }

    private void answer(IncomingCall call, PortMessages.IsMemberRequest request) {
        ClusterMetadata view = published.view();
        Optional<NodeMetadata> node = view.node(request.nodeId());
        boolean belongs = node.isPresent() && node.get().storeId().equals(request.storeId());
        String detail =
                belongs
                        ? "node " + request.nodeId() + " is a member"
                        : node.map(
                                        other ->
                                                "node "
                                                        + other.id()
                                                        + " now runs with another data directory at "
                                                        + other.raftAddress())
                                .orElse("the members are " + view.nodes().keySet());
        call.reply(
                PortNames.IS_MEMBER,
                codec.encode("belongs", new PortMessages.IsMemberReply(belongs, detail)));
    }
}
