package io.walrus.node.adapter.console;

import io.vertx.core.Vertx;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServerRequest;
import io.walrus.node.observe.status.ConnectionCounts;
import java.util.IdentityHashMap;
import java.util.Map;

/**
 * The open connections of the HTTP port: limits their number, and closes each that takes too long
 * to send a whole request, even if single bytes arrive. One event loop.
 *
 * <p>A connection above the limit may send one request, so that it can be told the reason, and so
 * that a health check of a busy node is still answered. Above twice the limit a connection is
 * closed at once.
 */
final class HttpConnections {

    private final Vertx vertx;
    private final ConsoleOptions options;
    private final ConnectionCounts counts;
    private final Map<HttpConnection, Open> connections = new IdentityHashMap<>();
    private int admitted;

    HttpConnections(Vertx vertx, ConsoleOptions options, ConnectionCounts counts) {
        this.vertx = vertx;
        this.options = options;
        this.counts = counts;
    }

    void opened(HttpConnection connection) {
        boolean isAdmitted = admitted < options.connectionsMax();
        if (!isAdmitted) {
            counts.refused();
        }
        if (!isAdmitted && connections.size() - admitted >= options.connectionsMax()) {
            connection.close();
            return;
        }
        var open = new Open(connection, isAdmitted);
        connections.put(connection, open);
        admitted += isAdmitted ? 1 : 0;
        counts.opened();
        connection.closeHandler(closed -> remove(open));
        open.awaitRequest();
    }

    private void remove(Open open) {
        open.stopWaiting();
        if (connections.remove(open.connection) != null) {
            admitted -= open.isAdmitted ? 1 : 0;
            counts.closed();
        }
    }

    /**
     * Notes that a request has arrived; the time for the next one begins with the answer.
     *
     * @return false if the connection is above the limit and is closed after this answer
     */
    boolean isAdmitted(HttpServerRequest request) {
        Open open = connections.get(request.connection());
        if (open == null) {
            return false;
        }
        open.received(request);
        return open.isAdmitted;
    }

    /** One connection. */
    private final class Open {

        private final HttpConnection connection;
        private final boolean isAdmitted;
        private int unanswered;
        private long timer = -1;

        Open(HttpConnection connection, boolean isAdmitted) {
            this.connection = connection;
            this.isAdmitted = isAdmitted;
        }

        void received(HttpServerRequest request) {
            stopWaiting();
            unanswered++;
            request.response().endHandler(ended -> answered());
        }

        private void answered() {
            unanswered--;
            if (!isAdmitted) {
                vertx.runOnContext(written -> connection.close());
            } else if (unanswered == 0) {
                awaitRequest();
            }
        }

        void awaitRequest() {
            stopWaiting();
            if (connections.get(connection) == this) {
                timer = vertx.setTimer(options.requestMillis(), late -> closeLate());
            }
        }

        private void closeLate() {
            counts.late();
            connection.close();
        }

        void stopWaiting() {
            vertx.cancelTimer(timer);
        }
    }
}
