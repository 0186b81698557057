package io.walrus.node.adapter.tcp;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.client.CommandTransport;
import io.walrus.internal.InProcessLink;
import io.walrus.protocol.Command;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import java.util.function.Supplier;

/** Connects a client to the node in the same process; any thread. */
public final class LocalTransport implements CommandTransport, InProcessLink {

    private final LocalVerticle.Connection connection;

    public LocalTransport(LocalVerticle.Connection connection) {
        this.connection = connection;
    }

    @Override
    public Future<Reply> send(Command command) {
        Promise<Reply> reply = Promise.promise();
        connection.ask(command, reply::complete);
        return reply.future();
    }

    @Override
    public Future<Reply> resend(Command command) {
        Promise<Reply> reply = Promise.promise();
        connection.askApart(command, reply::complete);
        return reply.future();
    }

    @Override
    public Future<Reply> sendApart(PinnedCommand command) {
        return send(command);
    }

    @Override
    public int requestsMax() {
        return connection.requestsMax();
    }

    @Override
    public long bytesMax() {
        return connection.bytesMax();
    }

    @Override
    public void beforeStop(Supplier<Future<Void>> action) {
        connection.beforeStop(action);
    }

    @Override
    public Future<Void> close() {
        return connection.close();
    }
}
