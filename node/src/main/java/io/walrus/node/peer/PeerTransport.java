package io.walrus.node.peer;

import io.vertx.core.Future;
import io.walrus.metadata.NodeMetadata;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.internal.Lane;
import java.util.Set;
import java.util.function.Function;

/**
 * Carries requests to other nodes. Each future completes within the request time-out, and fails if
 * no reply came. A connection carries requests only after it has passed {@link Peer#mismatch}.
 * Thread-safe.
 */
public interface PeerTransport {

    /** A connection that keeps the order of its requests. */
    @FunctionalInterface
    interface Connection {
        Future<Reply> send(Command command);
    }

    /** For requests whose order does not matter. */
    Connection forRequests(NodeMetadata node, String topic, Lane lane);

    /**
     * For requests between replicas.
     *
     * @param isUrgent whether acks wait for them; those do not queue behind copies
     */
    Connection forReplicas(NodeMetadata node, String topic, boolean isUrgent);

    /** Runs appends on the connection that the topic's earlier ones in flight use. */
    <T> Future<T> inOrder(
            NodeMetadata node, String topic, Lane lane, Function<Connection, Future<T>> calls);

    /** Sends a WAIT on a connection of its own; completes with true if there is an entry. */
    Future<Boolean> waitAt(NodeMetadata node, Command.Wait wait);

    /** Later calls use new connections; open ones finish their requests in flight. */
    void reconnect();

    /** Closes the connections to all other peers, after their requests in flight. */
    void keepOnly(Set<Peer> peers);

    /** Closes all connections, after their requests in flight. */
    Future<Void> close();

    /** Returns the number of the connection that carries the entries of a topic, from 0. */
    default int replicaLineOf(String topic) {
        return 0;
    }
}
