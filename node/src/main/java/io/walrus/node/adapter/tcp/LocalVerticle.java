package io.walrus.node.adapter.tcp;

import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.walrus.internal.InProcessLink;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Serves clients in the node's own process; deploy one instance, on an event loop. Undeploying it
 * answers what is under way and refuses the rest.
 */
public final class LocalVerticle extends VerticleBase {

    /** The connection of one client; {@link LocalSession} says what it guarantees. */
    public interface Connection extends InProcessLink {
        /** Carries out one command; any thread. The answer comes once, also for a refusal. */
        void ask(Command command, Consumer<Reply> answer);

        /** Like {@link #ask}, but the command neither waits for others nor delays them. */
        default void askApart(Command command, Consumer<Reply> answer) {
            ask(command, answer);
        }

        /** Refuses what comes from now on; completes when everything before it is answered. */
        Future<Void> close();
    }

    private final ProtocolOptions options;
    private final Future<ProtocolVerticle.Services> services;

    /** Each open session, with the action that lets its client finish. */
    private final Map<LocalSession, Supplier<Future<Void>>> sessions = new ConcurrentHashMap<>();

    /**
     * @param services completes when the node is ready to serve
     */
    public LocalVerticle(ProtocolOptions options, Future<ProtocolVerticle.Services> services) {
        this.options = options;
        this.services = services;
    }

    /** Any thread, once the deployment has succeeded. */
    public Connection open() {
        var session = new LocalSession(context, services, options);
        sessions.put(session, Future::succeededFuture);
        return new Connection() {
            @Override
            public void ask(Command command, Consumer<Reply> answer) {
                session.ask(command, answer);
            }

            @Override
            public void askApart(Command command, Consumer<Reply> answer) {
                session.ask(command, true, answer);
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
                sessions.replace(session, action);
            }

            @Override
            public Future<Void> close() {
                return session.finish().onComplete(finished -> sessions.remove(session));
            }
        };
    }

    @Override
    public Future<?> start() {
        return Future.succeededFuture();
    }

    @Override
    public Future<?> stop() {
        var finished = new ArrayList<Future<Void>>();
        sessions.forEach(
                (session, client) -> finished.add(client.get().eventually(session::finish)));
        return Future.join(finished);
    }
}
