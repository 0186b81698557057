package io.walrus.node.adapter.tcp;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.client.CommandTransport;
import io.walrus.internal.InProcessLink;
import io.walrus.protocol.Command;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Connects a client to the node in the same process; any thread. {@link LocalSession} says what the
 * connection guarantees.
 */
public final class LocalTransport implements CommandTransport, InProcessLink {

    private final LocalSession session;
    private final ProtocolOptions options;
    private final Consumer<LocalTransport> whenClosed;
    private volatile Supplier<Future<Void>> beforeStop = Future::succeededFuture;

    LocalTransport(
            LocalSession session, ProtocolOptions options, Consumer<LocalTransport> whenClosed) {
        this.session = session;
        this.options = options;
        this.whenClosed = whenClosed;
    }

    @Override
    public Future<Reply> send(Command command) {
        Promise<Reply> reply = Promise.promise();
        session.ask(command, reply::complete);
        return reply.future();
    }

    @Override
    public Future<Reply> resend(Command command) {
        Promise<Reply> reply = Promise.promise();
        session.ask(command, true, reply::complete);
        return reply.future();
    }

    @Override
    public Future<Reply> sendApart(PinnedCommand command) {
        return send(command);
    }

    @Override
    public int requestsMax() {
        return options.inFlightRequestsMax();
    }

    @Override
    public long bytesMax() {
        return options.inFlightBytesMax();
    }

    @Override
    public void beforeStop(Supplier<Future<Void>> action) {
        beforeStop = action;
    }

    @Override
    public Future<Void> close() {
        return session.finish().onComplete(finished -> whenClosed.accept(this));
    }

    /** Lets the client finish, and then refuses further requests. */
    Future<Void> stop() {
        return beforeStop.get().eventually(session::finish);
    }
}
