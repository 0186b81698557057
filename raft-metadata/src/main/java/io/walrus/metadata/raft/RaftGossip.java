package io.walrus.metadata.raft;

import com.alipay.sofa.jraft.core.State;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.lease.MemberGossip;
import io.walrus.metadata.raft.lifecycle.ClusterMember;
import io.walrus.metadata.raft.transport.PortFrame;
import io.walrus.metadata.raft.transport.PortNames;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/** The gossip of a member that has joined its cluster. This class is internal. */
public final class RaftGossip implements MemberGossip {

    private static final long REPLY_MILLIS_MAX = 5_000;

    private final ClusterMember member;

    public RaftGossip(RaftMetadata metadata) {
        this.member = metadata.lifecycle.member();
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
}
