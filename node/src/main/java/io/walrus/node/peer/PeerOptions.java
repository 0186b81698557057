package io.walrus.node.peer;

import io.vertx.core.net.ClientSSLOptions;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.internal.Lane;
import java.util.function.Supplier;

/**
 * Settings of connections between nodes.
 *
 * @param token what a node shows to other nodes to prove that it belongs to the cluster
 * @param connectionsPerLoop connections from each event loop to each other node, in each {@link
 *     Lane}
 * @param replicaConnections connections that carry entries to each other node
 * @param requestTimeoutMillis how long one request may take
 * @param connectTimeoutMillis how long connecting may take
 * @param frameBytesMax longest request of a client of this cluster
 * @param tls the TLS settings now in force; null: plain TCP
 */
public record PeerOptions(
        String token,
        int connectionsPerLoop,
        int replicaConnections,
        int requestTimeoutMillis,
        int connectTimeoutMillis,
        int frameBytesMax,
        Supplier<ClientSSLOptions> tls) {

    /** How much longer a request between nodes may be than the client's: it has a longer header. */
    private static final int HEAD_BYTES_MAX = 1 << 10;

    /** What replication adds to the largest batch: a length, a time and a header for each entry. */
    private static final int OVERHEAD_BYTES_MAX =
            32 * RecordCommand.BATCH_RECORDS_MAX + HEAD_BYTES_MAX;

    /** A batch of this size can be replicated whatever the clients' frame limit is. */
    private static final int BATCH_BYTES_MIN = 24 << 20;

    private static final int BYTES_MAX = 64 << 20;

    /** The longest request between nodes, where that is the longest one of a client. */
    public static int frameBytesMax(int ofClients) {
        return Math.min(BYTES_MAX, Math.max(ofClients, BATCH_BYTES_MIN) + OVERHEAD_BYTES_MAX);
    }

    /** The maximum total size of the encoded records of one batch. */
    static int recordBytesMax(int ofClients) {
        return frameBytesMax(ofClients) - OVERHEAD_BYTES_MAX;
    }

    @Override
    public String toString() {
        return "PeerOptions (hidden, because they contain a token)";
    }
}
