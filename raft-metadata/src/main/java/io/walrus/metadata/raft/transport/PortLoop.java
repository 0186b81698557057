package io.walrus.metadata.raft.transport;

import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.internal.CloseFuture;
import io.vertx.core.internal.ContextInternal;
import io.vertx.core.internal.VertxInternal;
import io.vertx.core.spi.transport.Transport;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * An event loop that serves only the metadata port. On a loop of Vert.x's pool, heartbeats would
 * wait behind client requests or the application's handlers, and a busy node would lose its lease.
 *
 * <p>Vert.x has no public API for this, so the class uses its internal one. As with {@link
 * SelfClosed}, {@code vertx.close()} does not close what is opened here.
 */
final class PortLoop {
    private static final int IO_RATIO = 50;

    /** Lets replies that race with the close fail on their socket, not on an ended loop. */
    private static final long QUIET_MILLIS = 100;

    private static final long STOP_MILLIS_MAX = 2_000;

    private final EventLoopGroup group;
    private final ContextInternal context;

    PortLoop(Vertx vertx) {
        var internal = (VertxInternal) vertx;
        this.group =
                internal.transport()
                        .eventLoopGroup(
                                Transport.IO_EVENT_LOOP_GROUP,
                                1,
                                new DefaultThreadFactory("metadata-port", true),
                                IO_RATIO);
        this.context =
                internal.contextBuilder()
                        .withEventLoop(group.next())
                        .withCloseFuture(new CloseFuture())
                        .build();
    }

    Context context() {
        return context;
    }

    /**
     * Runs the action on the calling thread. The servers and clients that it opens use this loop.
     */
    <T> T open(Supplier<T> action) {
        ContextInternal previous = context.beginDispatch();
        try {
            return action.get();
        } finally {
            context.endDispatch(previous);
        }
    }

    /** Ends the thread once it has run out of work. */
    void close() {
        var _ = group.shutdownGracefully(QUIET_MILLIS, STOP_MILLIS_MAX, TimeUnit.MILLISECONDS);
    }
}
