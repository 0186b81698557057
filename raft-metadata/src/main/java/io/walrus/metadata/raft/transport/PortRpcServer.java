package io.walrus.metadata.raft.transport;

import com.alipay.sofa.jraft.rpc.Connection;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcProcessor;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.impl.PingRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.AppendEntriesRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.GetFileRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.InstallSnapshotRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.ReadIndexRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.RequestVoteRequestProcessor;
import com.alipay.sofa.jraft.rpc.impl.core.TimeoutNowRequestProcessor;
import com.google.protobuf.Message;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;

/**
 * Hands the library's requests that come in on the member's port to the library.
 *
 * <p>Only what members say to each other: the library's administration requests are not registered,
 * so nobody can change the members or reset the peers through the port.
 */
public final class PortRpcServer {
    private final MemberPort port;
    private final LongConsumer onLeader;

    /**
     * @param onLeader gets the term of each leader that speaks, before the library may answer it
     */
    public PortRpcServer(MemberPort port, LongConsumer onLeader) {
        this.port = port;
        this.onLeader = onLeader;
    }

    public void register() {
        add(new AppendEntriesRequestProcessor(null));
        add(new GetFileRequestProcessor(null));
        add(new InstallSnapshotRequestProcessor(null), SnapshotUri::escape);
        add(new RequestVoteRequestProcessor(null));
        add(new TimeoutNowRequestProcessor(null));
        add(new ReadIndexRequestProcessor(null));
        add(new PingRequestProcessor(null));
    }

    private <T extends Message> void add(RpcProcessor<T> processor) {
        add(processor, UnaryOperator.identity());
    }

    private <T extends Message> void add(RpcProcessor<T> processor, UnaryOperator<T> rewrite) {
        port.handle(
                processor.interest(),
                call -> {
                    @SuppressWarnings("unchecked") // The call has the name of T.
                    T request = (T) RaftMessages.parse(call.name(), call.body());
                    if (request instanceof AppendEntriesRequest append) {
                        onLeader.accept(append.getTerm());
                    }
                    processor.handleRequest(new Context(call), rewrite.apply(request));
                });
    }

    private record Context(IncomingCall call) implements RpcContext {
        @Override
        public void sendResponse(Object response) {
            Message message = (Message) response;
            call.reply(message.getClass().getName(), message.toByteArray());
        }

        /** Only the library's pipelining asks for it, and that is off. */
        @Override
        public Connection getConnection() {
            return null;
        }

        @Override
        public String getRemoteAddress() {
            return call.remote();
        }
    }
}
