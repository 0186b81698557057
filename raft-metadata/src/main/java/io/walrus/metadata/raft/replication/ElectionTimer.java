package io.walrus.metadata.raft.replication;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.core.State;
import com.alipay.sofa.jraft.util.RepeatedTimer;
import com.alipay.sofa.jraft.util.Utils;
import java.lang.reflect.Field;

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
 */
final class ElectionTimer {
    private final NodeImpl node;
    private final RepeatedTimer timer;
    private final Field lastLeaderMillis;

    private ElectionTimer(NodeImpl node, RepeatedTimer timer, Field lastLeaderMillis) {
        this.node = node;
        this.timer = timer;
        this.lastLeaderMillis = lastLeaderMillis;
    }

    static ElectionTimer of(Node node) {
        try {
            Field lastLeaderMillis = fieldOfNode("lastLeaderTimestamp");
            lastLeaderMillis.getLong(node);
            var timer = (RepeatedTimer) fieldOfNode("electionTimer").get(node);
            return new ElectionTimer((NodeImpl) node, timer, lastLeaderMillis);
        } catch (ReflectiveOperationException e) {
            throw unknownRelease(e);
        }
    }

    private static Field fieldOfNode(String name) throws NoSuchFieldException {
        Field field = NodeImpl.class.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    private static IllegalStateException unknownRelease(ReflectiveOperationException cause) {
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

    private void expectLeaderFromNow() {
        try {
            long now = Utils.monotonicMs();
            if (lastLeaderMillis.getLong(node) > now) {
                lastLeaderMillis.setLong(node, now);
            }
        } catch (IllegalAccessException e) {
            throw unknownRelease(e);
        }
    }
}
