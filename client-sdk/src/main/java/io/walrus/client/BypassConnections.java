package io.walrus.client;

import io.vertx.core.Future;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Carries the requests of workers and transactions past the backlog of a throttled connection,
 * since their deadlines keep running on the node. Each class of verbs has its own connection, so
 * that a transaction's appends delay no acknowledgement. Used on the connection's context only.
 */
final class BypassConnections {
    private static final Set<Verb> URGENT =
            EnumSet.of(
                    Verb.EXTEND,
                    Verb.ACK,
                    Verb.GIVEBACK,
                    Verb.TXINIT,
                    Verb.TXAPPEND,
                    Verb.TXCURSOR,
                    Verb.TXACK,
                    Verb.TXEND,
                    Verb.TXSTATE);

    private final Set<Verb> verbs;
    private final Supplier<TcpTransport> connect;
    private final Map<Verb.Group, TcpTransport> connections = new EnumMap<>(Verb.Group.class);

    /** If appends keep their order with other requests, only EXTEND may overtake them. */
    BypassConnections(boolean keepsOrder, Supplier<TcpTransport> connect) {
        this.verbs = keepsOrder ? Set.of(Verb.EXTEND) : URGENT;
        this.connect = connect;
    }

    boolean takes(Command command) {
        return verbs.contains(command.verb());
    }

    Future<Reply> send(Command command) {
        return connections
                .computeIfAbsent(command.verb().group(), group -> connect.get())
                .send(command);
    }

    void close() {
        connections.values().forEach(TcpTransport::closeNow);
    }
}
