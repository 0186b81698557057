package io.walrus.node.adapter.membership;

import io.walrus.protocol.Reply;
import java.util.concurrent.CompletionStage;

/**
 * What a client may ask of the node as a member of its cluster.
 *
 * <p>Called on event loops; nothing blocks. The futures always succeed, with the reply, on any
 * thread.
 */
public interface MembershipChanges {

    /** Moves the leadership of all topics to other nodes; this one gets no new ones. */
    CompletionStage<Reply> drain();

    /** Lets the node lead topics again. */
    CompletionStage<Reply> undrain();

    /**
     * Drains the node, leaves the cluster, and stops the node soon after the reply.
     *
     * @param force also if it holds entries that nobody else has
     */
    CompletionStage<Reply> leave(boolean force);

    /**
     * Has the cluster forget another node, which is gone for good; refused while that one is alive.
     *
     * @param force also if it alone held entries
     */
    CompletionStage<Reply> remove(int node, boolean force);

    /** Raises the cluster's feature level, which then admits no member that lacks it. */
    CompletionStage<Reply> upgrade(int level);
}
