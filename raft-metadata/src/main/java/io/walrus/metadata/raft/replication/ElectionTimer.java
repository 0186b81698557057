package io.walrus.metadata.raft.replication;

import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.core.State;
import com.alipay.sofa.jraft.util.RepeatedTimer;
import com.alipay.sofa.jraft.util.Utils;
import java.lang.reflect.Field;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Has a member notice that its leader is gone. Two gaps of the library, each of which can leave a
 * cluster without a leader for ever, however many members are alive:
 *
 * <ul>
 *   <li>It starts no election timer for a node that is a learner when it starts, and none when that
 *       node becomes a voter later. A learner needs the timer too: it never stands for election,
 *       but would otherwise follow a dead leader, and never learn that it was removed.
 *   <li>A leader without other voters is valid until the end of time. If it steps down while the
 *       second voter joins, the library looks at the old configuration once more and notes that
 *       again: the node then waits for a leader that it was itself.
 * </ul>
 *
 * <p>By reflection, because the library does both only in a new term, and a new term for each of
 * these nodes would stop the leader.
 *
 * <p>It also applies {@link ElectionWaits}. The library's {@code resetElectionTimeoutMs} would slow
 * the heartbeats, and does not change how long a candidate waits.
 */
final class ElectionTimer {
    private final NodeImpl node;
    private final RepeatedTimer timer;
    private final RepeatedTimer voteTimer;
    private final Field lastLeaderMillis;
    private final ElectionWaits waits;
    private final AtomicBoolean isOpposed = new AtomicBoolean();

    /** The node must be initialized. */
    ElectionTimer(NodeImpl node) {
        this.node = node;
        this.waits = new ElectionWaits(node.getOptions().getElectionTimeoutMs());
        try {
            lastLeaderMillis = fieldOfNode("lastLeaderTimestamp");
            lastLeaderMillis.getLong(node);
            timer = (RepeatedTimer) fieldOfNode("electionTimer").get(node);
            voteTimer = (RepeatedTimer) fieldOfNode("voteTimer").get(node);
        } catch (ReflectiveOperationException e) {
            throw unknownRelease(e);
        }
    }

    static Field fieldOfNode(String name) throws NoSuchFieldException {
        Field field = NodeImpl.class.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    static IllegalStateException unknownRelease(ReflectiveOperationException cause) {
        return new IllegalStateException(
                "this JRaft version lacks a field that Walrus needs; use the"
                        + " version that Walrus depends on",
                cause);
    }

    /** Makes up for what the library left out. Call it once a heartbeat period. */
    void keepRunning(Configuration members) {
        boolean isMember =
                members.contains(node.getServerId())
                        || members.getLearners().contains(node.getServerId());
        if (isMember && node.getNodeState() == State.STATE_FOLLOWER) {
            expectLeaderFromNow();
            timer.start();
        }
    }

    void leaderKnown() {
        waits.leaderKnown();
    }

    /** Call this before the node may become a candidate, since its timer starts before its sync. */
    void prepareCandidacy() {
        if (node.getNodeState() == State.STATE_FOLLOWER) {
            isOpposed.set(false);
            voteTimer.reset(waits.unopposedMillis());
        }
    }

    /** A voter has refused its vote in the current term, or wants to begin the next one. */
    void opposed() {
        if (node.getNodeState() == State.STATE_CANDIDATE && !isOpposed.getAndSet(true)) {
            voteTimer.reset(waits.opposedMillis());
        }
    }

    /**
     * The library counts a voter's timeout from before its write, so a slow voter would oppose its
     * own candidate at once. The first message from a leader cancels the delay that is set here.
     */
    void voteStored(long term, long tookMillis) {
        waits.stored(term, tookMillis);
        try {
            lastLeaderMillis.setLong(node, Utils.monotonicMs() + waits.voterDelayMillis());
        } catch (IllegalAccessException e) {
            throw unknownRelease(e);
        }
    }

    private void expectLeaderFromNow() {
        try {
            long now = Utils.monotonicMs();
            if (lastLeaderMillis.getLong(node) > now + waits.unopposedMillis()) {
                lastLeaderMillis.setLong(node, now);
            }
        } catch (IllegalAccessException e) {
            throw unknownRelease(e);
        }
    }
}
