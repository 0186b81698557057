package io.walrus.metadata.raft.transport;

import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tells each follower at once that an entry is committed. JRaft does so only with its next entry or
 * heartbeat, and a follower that has proposed a command cannot answer its caller until then.
 *
 * <p>A notice is an ordinary Raft heartbeat, which every release understands. It names an entry of
 * the leader's own term that is committed and that the follower has stored. By Raft's log matching
 * property, that stays true however late the notice arrives. A lost notice is not repeated, because
 * the next heartbeat has the same effect.
 *
 * <p>Thread-safe. The lock guards all fields, and is not held while a notice is sent.
 */
public final class CommitNotices {
    private static final long REPLY_MILLIS = 1_000;

    /** What one follower has stored and been told in the current term. */
    private static final class Follower {
        private final String raftName;
        private final AppendEntriesRequest heartbeat;
        private long storedIndex;
        private long toldIndex;
        private boolean isNoticeInFlight;

        Follower(String raftName, AppendEntriesRequest append) {
            this.raftName = raftName;
            this.heartbeat = append.toBuilder().clearEntries().clearData().build();
        }
    }

    private record Notice(Follower to, long index) {}

    private final MemberPort port;
    private final Map<String, Follower> followers = new HashMap<>();
    private long term;
    private long committedIndex;

    public CommitNotices(MemberPort port) {
        this.port = port;
    }

    /** The entry with this term and index is committed. */
    public void committed(long entryTerm, long index) {
        synchronized (this) {
            if (enter(entryTerm)) {
                committedIndex = Math.max(committedIndex, index);
            }
        }
        sendDue();
    }

    /** A follower has accepted an append of this leader. */
    void stored(String raftName, AppendEntriesRequest append) {
        int count = append.getEntriesCount();
        if (count == 0 || append.getEntries(count - 1).getTerm() != append.getTerm()) {
            return;
        }
        synchronized (this) {
            if (enter(append.getTerm())) {
                Follower follower =
                        followers.computeIfAbsent(raftName, name -> new Follower(name, append));
                follower.storedIndex = append.getPrevLogIndex() + count;
                follower.toldIndex =
                        Math.max(
                                follower.toldIndex,
                                Math.min(follower.storedIndex, append.getCommittedIndex()));
            }
        }
        sendDue();
    }

    /** Forgets an earlier term, and returns whether the given one is the newest. */
    private boolean enter(long newTerm) {
        if (newTerm > term) {
            term = newTerm;
            committedIndex = 0;
            followers.clear();
        }
        return newTerm == term;
    }

    private void sendDue() {
        for (Notice notice : takeDue()) {
            AppendEntriesRequest heartbeat = notice.to().heartbeat;
            port.policy().replicated(notice.to().raftName, heartbeat.getTerm(), 0, notice.index());
            byte[] body =
                    heartbeat.toBuilder()
                            .setPrevLogTerm(heartbeat.getTerm())
                            .setPrevLogIndex(notice.index())
                            .setCommittedIndex(notice.index())
                            .build()
                            .toByteArray();
            var _ =
                    port.callMember(
                                    notice.to().raftName,
                                    AppendEntriesRequest.class.getName(),
                                    body,
                                    REPLY_MILLIS)
                            .whenComplete((reply, failure) -> answered(notice.to()));
        }
    }

    private synchronized List<Notice> takeDue() {
        List<Notice> due = new ArrayList<>();
        for (Follower follower : followers.values()) {
            long index = Math.min(committedIndex, follower.storedIndex);
            if (index > follower.toldIndex && !follower.isNoticeInFlight) {
                follower.toldIndex = index;
                follower.isNoticeInFlight = true;
                due.add(new Notice(follower, index));
            }
        }
        return due;
    }

    private void answered(Follower follower) {
        synchronized (this) {
            follower.isNoticeInFlight = false;
        }
        sendDue();
    }
}
