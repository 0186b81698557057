package io.walrus.node.adapter.tcp;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.client.CommandTransport;
import io.walrus.internal.InProcessLink;
import io.walrus.protocol.Command;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Connects a client to the node in the same process; any thread. {@link LocalSession} says what the
 * connection guarantees.
 */
public final class LocalTransport implements CommandTransport, InProcessLink {

    /** Null once it has finished, so that a client does not keep a stopped node in the heap. */
    private volatile @Nullable LocalSession session;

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
        return ask(command, LocalSession.isLongPoll(command));
    }

    @Override
    public Future<Reply> resend(Command command) {
        return ask(command, true);
    }

    private Future<Reply> ask(Command command, boolean isApart) {
        LocalSession open = session;
        if (open == null) {
            return Future.succeededFuture(LocalSession.stopping());
        }
        Promise<Reply> reply = Promise.promise();
        open.ask(command, isApart, reply::complete);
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
    public Optional<Reply.Err> refusalOfEntry(long bytes) {
        return LocalSession.refusalOfSize(options, bytes);
    }

    @Override
    public void beforeStop(Supplier<Future<Void>> action) {
        beforeStop = action;
    }

    @Override
    public Future<Void> close() {
        LocalSession open = session;
        return open == null
                ? Future.succeededFuture()
                : open.finish()
                        .andThen(
                                finished -> {
                                    session = null;
                                    whenClosed.accept(this);
                                });
    }

    /** Lets the client finish, and then refuses further requests. */
    Future<Void> stop() {
        return beforeStop.get().eventually(this::close);
    }
}
