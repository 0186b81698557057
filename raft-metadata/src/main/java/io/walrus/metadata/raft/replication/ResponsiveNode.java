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
 * also reports the steps of an election to its {@link ElectionTimer}, and applies {@link PreVotes}.
 */
final class ResponsiveNode extends NodeImpl {
    private static final long LOCK_WAIT_MILLIS = 1_000;

    private final FileVoteStorage votes;
    private final PreVotes preVotes;

    /** Held while a request for a vote is handled, and taken before JRaft's lock. */
    private final Object voteLock = new Object();

    /** Whether the last query timed out. If so, the next one does not wait. */
    private volatile boolean isStuck;

    private volatile Optional<ElectionTimer> timer = Optional.empty();

    ResponsiveNode(String group, PeerId self, FileVoteStorage votes, PreVotes preVotes) {
        super(group, self);
        this.votes = votes;
        this.preVotes = preVotes;
    }

    /** Call this once, after {@link #init}. */
    ElectionTimer attachElectionTimer() {
        var attached = new ElectionTimer(this);
        votes.onStored(
                millis -> {
                    preVotes.stored(millis);
                    attached.voteStored(votes.getTerm(), millis);
                });
        timer = Optional.of(attached);
        return attached;
    }

    @Override
    public void handlePreVoteResponse(PeerId voter, long term, RequestVoteResponse response) {
        timer.ifPresent(ElectionTimer::prepareCandidacy);
        // JRaft would also count a pre-vote that arrives after the leader has been heard again.
        boolean counts = preVotes.mayCampaign() && getLeaderId() == null;
        super.handlePreVoteResponse(voter, term, counts ? response : refusal(response.getTerm()));
    }

    @Override
    public Message handleTimeoutNowRequest(TimeoutNowRequest request, RpcRequestClosure done) {
        timer.ifPresent(ElectionTimer::prepareCandidacy);
        return super.handleTimeoutNowRequest(request, done);
    }

    /**
     * JRaft releases its lock between storing the term and voting. On slow disks, a later candidate
     * would then overtake the first one at some voters, and split the vote.
     */
    @Override
    public Message handleRequestVoteRequest(RequestVoteRequest request) {
        synchronized (voteLock) {
            return super.handleRequestVoteRequest(request);
        }
    }

    @Override
    public void handleRequestVoteResponse(PeerId voter, long term, RequestVoteResponse response) {
        super.handleRequestVoteResponse(voter, term, response);
        if (term != votes.getTerm()) {
            return;
        }
        if (response.getGranted()) {
            preVotes.supportedBy(voter.toString());
        } else {
            timer.ifPresent(ElectionTimer::opposed);
        }
    }

    @Override
    public Message handlePreVoteRequest(RequestVoteRequest request) {
        // During a write, requests would wait for the lock and occupy all threads of the port.
        if (votes.isWriting() || preVotes.refuses(getNodeState(), request.getServerId())) {
            return refusal(votes.getTerm());
        }
        Message reply = super.handlePreVoteRequest(request);
        if (reply instanceof RequestVoteResponse own && request.getTerm() > own.getTerm()) {
            timer.ifPresent(ElectionTimer::opposed);
        }
        return reply;
    }

    private static RequestVoteResponse refusal(long term) {
        return RequestVoteResponse.newBuilder().setTerm(term).setGranted(false).build();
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
