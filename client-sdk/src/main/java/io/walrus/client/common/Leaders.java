package io.walrus.client.common;

import io.vertx.core.Future;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;

/** How producers reach the leaders of their partitions. Used on the client's event loop. */
public interface Leaders {

    /** Returns the connection to any node, which forwards requests to their leaders. */
    NodeConnection any();

    /** Asks a question that every node can answer. */
    default Future<Reply> ask(Command question) {
        return any().sendTry(question);
    }

    /** Returns the connection to a node that has just been named as a leader. It never fails. */
    default Future<NodeConnection> toLeaderOf(String partition, int node) {
        return Future.succeededFuture(any());
    }

    /** Reports that a connection could not reach its node, whose address may have changed. */
    default void avoid(NodeConnection connection) {}

    /** Ends the connections other than {@link #any}, once their requests have been answered. */
    default Future<Void> close() {
        return Future.succeededFuture();
    }
}
