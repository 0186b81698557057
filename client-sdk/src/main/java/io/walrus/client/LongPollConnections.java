package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Connections for requests that wait at the server, one caller on each at a time. Any thread; the
 * lock guards all fields.
 */
final class LongPollConnections {

    /** More would wait than a server should have of one client. */
    private static final int CONNECTIONS_MAX = 1_000;

    /** So many idle ones are kept open, or as many as are in use. */
    static final int IDLE_MAX = 4;

    private final Context eventLoop;
    private final Supplier<TcpTransport> connect;
    private final Deque<TcpTransport> idle = new ArrayDeque<>();
    private final Set<TcpTransport> all = new HashSet<>();
    private @Nullable TcpTransport shared;
    private boolean closed;

    LongPollConnections(Context eventLoop, Supplier<TcpTransport> connect) {
        this.eventLoop = eventLoop;
        this.connect = connect;
    }

    Future<Reply> send(Command command) {
        return exchange(connection -> connection.send(command));
    }

    /** Uses one connection for all callers, since a failover can bring thousands of them. */
    synchronized Future<Reply> sendShared(Command command) {
        if (closed) {
            return refuse(Kind.CLOSED, "the client is closed");
        }
        if (shared == null) {
            shared = connect.get();
            all.add(shared);
        }
        return shared.send(command);
    }

    /** Lends a connection until the future completes; nothing may be in flight on it then. */
    Future<Reply> exchange(Function<TcpTransport, Future<Reply>> requests) {
        TcpTransport connection;
        synchronized (this) {
            if (closed) {
                return refuse(Kind.CLOSED, "the client is closed");
            }
            if (idle.isEmpty() && all.size() >= CONNECTIONS_MAX) {
                return refuse(
                        Kind.OVERLOADED,
                        "this client has reached its limit of "
                                + CONNECTIONS_MAX
                                + " requests that wait for entries");
            }
            connection = idle.isEmpty() ? connect.get() : idle.poll();
            all.add(connection);
        }
        // The connection is returned on the event loop, because the caller's context may be gone.
        Future<Reply> reply = Contexts.callFrom(eventLoop, () -> requests.apply(connection));
        return Contexts.on(
                Contexts.currentOr(eventLoop), reply.andThen(answered -> giveBack(connection)));
    }

    private synchronized void giveBack(TcpTransport connection) {
        if (closed) {
            return;
        }
        idle.push(connection);
        while (idle.size() > Math.max(IDLE_MAX, all.size() - idle.size())) {
            TcpTransport longestIdle = idle.pollLast();
            all.remove(longestIdle);
            longestIdle.close();
        }
    }

    /** Fails what waits, since the client is closed. */
    Future<Void> close() {
        Set<TcpTransport> closing;
        synchronized (this) {
            closed = true;
            closing = new HashSet<>(all);
            all.clear();
            idle.clear();
        }
        return Future.join(closing.stream().map(TcpTransport::closeNow).toList()).mapEmpty();
    }

    private static Future<Reply> refuse(Kind kind, String message) {
        return Future.failedFuture(WalrusClientException.notSent(kind, message, null));
    }
}
