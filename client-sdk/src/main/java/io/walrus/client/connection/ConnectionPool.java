package io.walrus.client.connection;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.walrus.client.WalrusClientException;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.client.common.Contexts;
import io.walrus.client.common.NodeConnection;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Connections beside the main one, which are opened when needed, and either lent to one caller or
 * shared. Any thread may call; the lock guards all fields.
 */
final class ConnectionPool {

    /** Limits one client's share of a server's connections. */
    static final int CONNECTIONS_MAX = 1_000;

    private final Context eventLoop;
    private final Supplier<ConnectionRouter> connect;
    private final Deque<ConnectionRouter> idle = new ArrayDeque<>();
    private final Set<ConnectionRouter> all = new HashSet<>();
    private final Map<Object, ConnectionRouter> shared = new HashMap<>();
    private @Nullable Future<Void> closed;

    ConnectionPool(Context eventLoop, Supplier<ConnectionRouter> connect) {
        this.eventLoop = eventLoop;
        this.connect = connect;
    }

    /** Sends a command on the connection that all callers with this key share. */
    synchronized Future<Reply> sendShared(Object key, Command command, long patienceMillis) {
        if (closed != null) {
            return Future.failedFuture(Unsent.closed());
        }
        if (!shared.containsKey(key)) {
            shared.put(key, open());
        }
        return shared.get(key).poll(command, patienceMillis);
    }

    synchronized void closeShared(Object key) {
        ConnectionRouter connection = shared.remove(key);
        if (connection != null && all.remove(connection)) {
            connection.closeNow();
        }
    }

    /** Lends a connection until the future completes; nothing may be in flight on it then. */
    Future<Reply> exchange(Function<ConnectionRouter, Future<Reply>> requests) {
        ConnectionRouter connection;
        synchronized (this) {
            if (closed != null) {
                return Future.failedFuture(Unsent.closed());
            }
            if (idle.isEmpty() && all.size() >= CONNECTIONS_MAX) {
                return Future.failedFuture(exhausted());
            }
            connection = idle.isEmpty() ? open() : idle.remove();
        }
        // The connection is returned on the event loop, because the caller's context may be gone.
        Future<Reply> reply = Contexts.callFrom(eventLoop, () -> requests.apply(connection));
        return Contexts.on(
                Contexts.currentOr(eventLoop), reply.andThen(answered -> giveBack(connection)));
    }

    static WalrusClientException exhausted() {
        String message =
                "this client has reached its limit of %s requests that wait for entries"
                        .formatted(CONNECTIONS_MAX);
        return WalrusClientException.notSent(Kind.OVERLOADED, message, null);
    }

    private ConnectionRouter open() {
        ConnectionRouter connection = connect.get();
        all.add(connection);
        return connection;
    }

    private synchronized void giveBack(ConnectionRouter connection) {
        if (closed != null) {
            return;
        }
        idle.push(connection);
        while (idle.size() > Math.max(NodeConnection.IDLE_MAX, all.size() - idle.size())) {
            ConnectionRouter longestIdle = idle.removeLast();
            all.remove(longestIdle);
            longestIdle.close();
        }
    }

    /** Closes all connections, and fails their requests. */
    synchronized Future<Void> close() {
        if (closed == null) {
            closed = Future.join(all.stream().map(ConnectionRouter::closeNow).toList()).mapEmpty();
            all.clear();
            idle.clear();
        }
        return closed;
    }
}
