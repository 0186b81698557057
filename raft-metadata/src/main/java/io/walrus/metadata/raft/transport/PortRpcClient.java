package io.walrus.metadata.raft.transport;

import com.alipay.sofa.jraft.ReplicatorGroup;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.error.InvokeTimeoutException;
import com.alipay.sofa.jraft.error.RemotingException;
import com.alipay.sofa.jraft.option.RpcOptions;
import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.alipay.sofa.jraft.rpc.InvokeContext;
import com.alipay.sofa.jraft.rpc.RpcClient;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.util.Endpoint;
import com.google.protobuf.Message;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The library's client: its requests go over the member's port, by class name and protobuf bytes.
 *
 * <p>Called on the library's threads, often under its locks: nothing here connects synchronously.
 */
public final class PortRpcClient implements RpcClient {
    /** How long to wait for a reply that follows several syncs of up to two seconds each. */
    public static final int SYNCED_REPLY_MILLIS = 12_000;

    private ReplicatorGroup replicators;
    private MemberPort port;
    private CommitNotices notices;

    @Override
    public boolean init(RpcOptions options) {
        port = ((PortNodeOptions) options).port();
        notices = ((PortNodeOptions) options).notices();
        // The library registers its listener before init, when there is no port yet.
        port.onOpen(this::connected);
        return true;
    }

    @Override
    public void shutdown() {}

    @Override
    public boolean checkConnection(Endpoint endpoint) {
        return port.isMemberUsable(SnapshotUri.raftName(endpoint));
    }

    @Override
    public boolean checkConnection(Endpoint endpoint, boolean createIfAbsent) {
        return port.isMemberUsable(SnapshotUri.raftName(endpoint));
    }

    @Override
    public void closeConnection(Endpoint endpoint) {
        port.resetMember(SnapshotUri.raftName(endpoint), "JRaft closed the connection");
    }

    @Override
    public void registerConnectEventListener(ReplicatorGroup replicators) {
        this.replicators = replicators;
    }

    @Override
    public Object invokeSync(
            Endpoint endpoint, Object request, InvokeContext context, long timeoutMillis)
            throws InterruptedException, RemotingException {
        Message message = (Message) request;
        try {
            PortFrame answer =
                    send(endpoint, message, timeoutMillis)
                            .get(timeoutMillis, TimeUnit.MILLISECONDS);
            return messageOf(answer);
        } catch (TimeoutException e) {
            throw new InvokeTimeoutException(e);
        } catch (ExecutionException e) {
            throw new RemotingException(String.valueOf(e.getCause().getMessage()));
        }
    }

    @Override
    public void invokeAsync(
            Endpoint endpoint,
            Object request,
            InvokeContext context,
            InvokeCallback callback,
            long timeoutMillis) {
        Message message = (Message) request;
        send(endpoint, message, timeoutMillis)
                .whenComplete(
                        (answer, failure) ->
                                callback.executor()
                                        .execute(
                                                () ->
                                                        complete(
                                                                endpoint, message, callback, answer,
                                                                failure)));
    }

    private CompletableFuture<PortFrame> send(Endpoint to, Message message, long timeoutMillis) {
        return port.callMember(
                SnapshotUri.raftName(to),
                message.getClass().getName(),
                message.toByteArray(),
                needsSync(message) ? Math.max(timeoutMillis, SYNCED_REPLY_MILLIS) : timeoutMillis);
    }

    /** Heartbeats and pre-votes keep their short timeouts, and so detect a dead connection. */
    private static boolean needsSync(Message request) {
        return (request instanceof RequestVoteRequest vote && !vote.getPreVote())
                || (request instanceof AppendEntriesRequest append && append.getEntriesCount() > 0);
    }

    private void noteAppend(Endpoint endpoint, Message request, Message response) {
        if (request instanceof AppendEntriesRequest append
                && response instanceof AppendEntriesResponse answer
                && answer.getSuccess()) {
            // Only an append with entries is answered after a sync.
            int count = append.getEntriesCount();
            long storedIndex = count == 0 ? 0 : append.getPrevLogIndex() + count;
            port.policy()
                    .replicated(
                            SnapshotUri.raftName(endpoint),
                            append.getTerm(),
                            storedIndex,
                            append.getCommittedIndex());
            notices.stored(SnapshotUri.raftName(endpoint), append);
        }
    }

    private void connected(String raftName) {
        PeerId peer = new PeerId();
        if (peer.parse(raftName)) {
            replicators.checkReplicator(peer, true);
        }
    }

    private void complete(
            Endpoint endpoint,
            Message request,
            InvokeCallback callback,
            PortFrame answer,
            Throwable failure) {
        if (failure instanceof PortException broken && broken.mayHaveHappened()) {
            callback.complete(null, new InvokeTimeoutException(broken.getMessage()));
        } else if (failure != null) {
            callback.complete(null, failure);
        } else {
            Message response = messageOf(answer);
            noteAppend(endpoint, request, response);
            callback.complete(response, null);
        }
    }

    private static Message messageOf(PortFrame answer) {
        return RaftMessages.parse(answer.name(), answer.body());
    }
}
