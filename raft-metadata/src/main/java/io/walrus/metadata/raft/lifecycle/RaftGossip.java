package io.walrus.metadata.raft.lifecycle;

import com.alipay.sofa.jraft.core.State;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.lease.MemberGossip;
import io.walrus.metadata.raft.transport.PortFrame;
import io.walrus.metadata.raft.transport.PortNames;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The gossip of a member that has joined its cluster. */
public final class RaftGossip implements MemberGossip {

    private static final long REPLY_MILLIS_MAX = 5_000;

    private static volatile @Nullable Function<MetadataService, ClusterMember> memberOf;

    private final ClusterMember member;

    /** {@code RaftMetadata} calls this once, so that its API need not mention internal types. */
    public static void findMembersBy(Function<MetadataService, ClusterMember> accessor) {
        memberOf = accessor;
    }

    /** Returns the member of a {@code RaftMetadata}, or null while it knows no cluster. */
    static @Nullable ClusterMember memberOf(MetadataService metadata) {
        return Objects.requireNonNull(memberOf).apply(metadata);
    }

    /** Takes the member from a {@code RaftMetadata}. */
    public RaftGossip(MetadataService metadata) {
        this.member = Objects.requireNonNull(memberOf(metadata));
    }

    @Override
    public CompletionStage<byte[]> exchange(NodeMetadata other, byte[] message) {
        return member.port
                .callMember(other.raftName(), PortNames.GOSSIP, message, REPLY_MILLIS_MAX)
                .thenApply(PortFrame::body);
    }

    @Override
    public void answerWith(UnaryOperator<byte[]> handler) {
        member.port.handleOnEventLoop(
                PortNames.GOSSIP, call -> call.reply(PortNames.GOSSIP, handler.apply(call.body())));
    }

    /** Reads the state without JRaft's lock, which a slow disk may hold. */
    @Override
    public boolean isMetadataLeader() {
        return member.raftNode.state() == State.STATE_LEADER;
    }

    @Override
    public void takeOverFrom(Set<Integer> starved) {
        member.leader.starved(starved);
    }
}
