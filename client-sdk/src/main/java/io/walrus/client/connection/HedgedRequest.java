package io.walrus.client.connection;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.client.common.NodeConnection;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.Iterator;
import java.util.function.Consumer;

/**
 * A request that any node can answer. It is sent to one more node each second until one answers, so
 * that a node that hangs delays it by a second only. On the client's event loop only.
 */
final class HedgedRequest {

    private static final long HEDGE_MILLIS = 1_000;

    /** Runs a task later, on the client's event loop. */
    @FunctionalInterface
    interface Later {
        void after(long millis, Runnable work);
    }

    private final Command request;
    private final Iterator<NodeConnection> connections;
    private final Consumer<NodeConnection> onAnsweredBy;
    private final Later later;
    private final Promise<Reply> answer = Promise.promise();
    private int unanswered;

    /**
     * @param connections in the order in which they are asked; one at least
     */
    HedgedRequest(
            Command request,
            Iterator<NodeConnection> connections,
            Consumer<NodeConnection> onAnsweredBy,
            Later later) {
        this.request = request;
        this.connections = connections;
        this.onAnsweredBy = onAnsweredBy;
        this.later = later;
    }

    /** The first answer; fails when all connections failed. */
    Future<Reply> ask() {
        askNext();
        return answer.future();
    }

    private void askNext() {
        if (answer.future().isComplete() || !connections.hasNext()) {
            return;
        }
        NodeConnection connection = connections.next();
        unanswered++;
        later.after(HEDGE_MILLIS, this::askNext);
        connection.sendTry(request).onComplete(reply -> take(connection, reply), this::fail);
    }

    private void take(NodeConnection connection, Reply reply) {
        if (answer.tryComplete(reply)) {
            onAnsweredBy.accept(connection);
        }
    }

    private void fail(Throwable failure) {
        unanswered--;
        if (connections.hasNext()) {
            askNext();
        } else if (unanswered == 0) {
            answer.tryFail(failure);
        }
    }
}
