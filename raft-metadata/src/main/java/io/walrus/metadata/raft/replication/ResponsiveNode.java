package io.walrus.metadata.raft.replication;

import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.rpc.RpcRequestClosure;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.TimeoutNowRequest;
import com.google.protobuf.Message;
import io.walrus.metadata.raft.storage.FileVoteStorage;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * JRaft's node, with queries that return even if the disk hangs. JRaft holds its lock while it
 * writes a vote or reads an old entry, and its getters would wait for that lock without a limit. It
 * also reports the steps of an election to its {@link ElectionTimer}.
 */
final class ResponsiveNode extends NodeImpl {
    private static final long LOCK_WAIT_MILLIS = 1_000;

    private final FileVoteStorage votes;

    /** Whether the last query timed out. If so, the next one does not wait. */
    private volatile boolean isStuck;

    private volatile Optional<ElectionTimer> timer = Optional.empty();

    ResponsiveNode(String group, PeerId self, FileVoteStorage votes) {
        super(group, self);
        this.votes = votes;
    }

    /** Call this once, after {@link #init}. */
    ElectionTimer attachElectionTimer() {
        var attached = new ElectionTimer(this);
        votes.onStored(millis -> attached.voteStored(votes.getTerm(), millis));
        timer = Optional.of(attached);
        return attached;
    }

    @Override
    public void handlePreVoteResponse(PeerId voter, long term, RequestVoteResponse response) {
        timer.ifPresent(ElectionTimer::prepareCandidacy);
        super.handlePreVoteResponse(voter, term, response);
    }

    @Override
    public Message handleTimeoutNowRequest(TimeoutNowRequest request, RpcRequestClosure done) {
        timer.ifPresent(ElectionTimer::prepareCandidacy);
        return super.handleTimeoutNowRequest(request, done);
    }

    @Override
    public void handleRequestVoteResponse(PeerId voter, long term, RequestVoteResponse response) {
        super.handleRequestVoteResponse(voter, term, response);
        if (!response.getGranted() && term == votes.getTerm()) {
            timer.ifPresent(ElectionTimer::opposed);
        }
    }

    @Override
    public Message handlePreVoteRequest(RequestVoteRequest request) {
        Message reply = super.handlePreVoteRequest(request);
        if (reply instanceof RequestVoteResponse own && request.getTerm() > own.getTerm()) {
            timer.ifPresent(ElectionTimer::opposed);
        }
        return reply;
    }

    /** Calls a getter of this node. Returns nothing if it returns null or the lock is not free. */
    <T> Optional<T> query(Supplier<@Nullable T> getter) {
        if (votes.isWriting() || !tryLock()) {
            return Optional.empty();
        }
        try {
            return Optional.ofNullable(getter.get());
        } finally {
            readLock.unlock();
        }
    }

    private boolean tryLock() {
        try {
            boolean isLocked =
                    readLock.tryLock(isStuck ? 0 : LOCK_WAIT_MILLIS, TimeUnit.MILLISECONDS);
            isStuck = !isLocked;
            return isLocked;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return readLock.tryLock();
        }
    }
}
