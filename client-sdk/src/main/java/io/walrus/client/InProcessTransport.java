package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.client.common.AdmissionGate;
import io.walrus.client.common.Contexts;
import io.walrus.client.common.NodeConnection;
import io.walrus.internal.ContextTimers;
import io.walrus.internal.InProcessLink;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.FrameParser;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets the client of an embedded node use {@link IdempotentAppends}, and still behave like one
 * connection. Such an append takes several requests, so this class holds later calls until it has
 * its outcome, and lets it finish when the node stops.
 *
 * <p>Any thread may call. The lock guards {@link #held} and {@link #appending}, and nothing is sent
 * under it.
 */
final class InProcessTransport implements CommandTransport {

    /** How long a stopping node or an undeployed verticle lets appends be resent. */
    private static final int GRACE_MILLIS = 3_000;

    private static final Reply.Err STOPPING =
            new Reply.Err(ErrorCode.STOPPING, "the node or this client has been closed");

    private record Call(boolean isAppend, Runnable start) {}

    private final Context eventLoop;
    private final CommandTransport node;
    private final InProcessLink link;
    private final ClientMetrics metrics;
    private final AdmissionGate gate;
    private final IdempotentAppends appends;
    private final Promise<Void> drained = Promise.promise();
    private final Queue<Call> held = new ArrayDeque<>();
    private int appending;
    private volatile boolean isClosing;

    InProcessTransport(
            Context eventLoop,
            CommandTransport node,
            InProcessLink link,
            WalrusClientOptions options) {
        this.eventLoop = eventLoop;
        this.node = node;
        this.link = link;
        this.metrics = options.getMetrics();
        this.gate = new AdmissionGate(link.requestsMax(), link.bytesMax());
        // The gate and the node apply the limits.
        var unlimited =
                new WalrusClientOptions(options)
                        .setFrameBytesMax(FrameParser.FRAME_BYTES_MAX_CEILING)
                        .setPendingMax(Integer.MAX_VALUE)
                        .setPendingBytesMax(Long.MAX_VALUE);
        var connection = new Direct();
        this.appends =
                new IdempotentAppends(
                        eventLoop.owner(),
                        eventLoop,
                        () -> connection,
                        unlimited,
                        System::nanoTime);
    }

    IdempotentAppends appends() {
        return appends;
    }

    /**
     * A producer asks for the topic first, and would blame a missing one for an entry that can
     * never be stored.
     */
    Future<Place> produce(Command.OnTopic append) {
        Optional<Reply.Err> refusal =
                append.entries().size() == 1
                        ? link.refusalOfEntry(append.entryBytes())
                        : Optional.empty();
        return refusal.isPresent()
                ? Future.failedFuture(WalrusClientException.refused(append, refusal.get()))
                : appends.append(append);
    }

    /** Starts an append once all earlier calls have started. */
    <T> Future<T> append(long bytes, Supplier<Future<T>> append) {
        Reply.Err refusal = admit(bytes);
        if (refusal != null) {
            return Future.failedFuture(WalrusClientException.refused(Verb.Effect.ONCE, refusal));
        }
        Promise<T> outcome = Promise.promise();
        Future<T> result = Contexts.on(Contexts.currentOr(eventLoop), outcome.future());
        inTurn(
                new Call(
                        true,
                        () ->
                                start(append)
                                        .onComplete(
                                                done -> {
                                                    onAppended(bytes);
                                                    outcome.handle(done);
                                                })));
        return result;
    }

    /** Later calls wait for the outcome, so it must not go to a blocked worker thread. */
    private <T> Future<T> start(Supplier<Future<T>> append) {
        try {
            return Contexts.callFrom(eventLoop, append);
        } catch (RuntimeException thrown) {
            return Future.failedFuture(thrown);
        }
    }

    /** Sends a command once all earlier appends have their outcome. */
    @Override
    public Future<Reply> send(Command command) {
        // In the partition router, an earlier append may be waiting for the reply to a TXAPPEND.
        if (gate.isEmpty() || command.verb() == Verb.TXAPPEND || command.waitMillis() > 0) {
            return node.send(command);
        }
        long bytes = command.entryBytes();
        Reply.Err refusal = admit(bytes);
        if (refusal != null) {
            return Future.succeededFuture(refusal);
        }
        Promise<Reply> reply = Promise.promise();
        inTurn(
                new Call(
                        false,
                        () -> {
                            node.send(command).onComplete(reply);
                            leave(bytes);
                        }));
        return reply.future();
    }

    /** Sends a request that an append needs, and that therefore cannot wait for it. */
    Future<Reply> sendAhead(Command command) {
        // The node would answer STOPPING, which a producer retries.
        Future<Reply> reply =
                drained.future().isComplete()
                        ? Future.failedFuture(
                                WalrusClientException.notSent(
                                        Kind.CLOSED, STOPPING.message(), null))
                        : node.send(command);
        return Contexts.queued(
                Contexts.currentOr(eventLoop),
                Measurements.request(metrics, command, false, reply));
    }

    @Override
    public Future<Reply> resend(Command command) {
        return node.resend(command);
    }

    @Override
    public Future<Reply> sendApart(PinnedCommand command) {
        return send(command);
    }

    /** Refuses new appends, and completes when no accepted call has anything left to send. */
    Future<Void> drain() {
        isClosing = true;
        endIfDrained();
        return drained.future();
    }

    @Override
    public Future<Void> close() {
        if (!drain().isComplete()) {
            long timer =
                    ContextTimers.after(
                            eventLoop,
                            GRACE_MILLIS,
                            () -> {
                                drained.tryComplete();
                                appends.abandon();
                            });
            drained.future().onComplete(done -> eventLoop.owner().cancelTimer(timer));
        }
        return drained.future().compose(done -> node.close());
    }

    private Reply.@Nullable Err admit(long bytes) {
        if (!gate.tryEnter(bytes)) {
            endIfDrained();
            return new Reply.Err(
                    ErrorCode.BUSY,
                    gate + " are in flight; wait for some replies before sending more");
        }
        // Checked after the gate, because draining waits for all that have passed it.
        if (isClosing) {
            leave(bytes);
            return STOPPING;
        }
        return null;
    }

    private void inTurn(Call call) {
        synchronized (this) {
            if (!held.isEmpty() || !tryStart(call)) {
                held.add(call);
                return;
            }
        }
        call.start().run();
    }

    private synchronized boolean tryStart(Call call) {
        if (call.isAppend()) {
            appending++;
        }
        return call.isAppend() || appending == 0;
    }

    private void onAppended(long bytes) {
        boolean releases;
        synchronized (this) {
            releases = --appending == 0 && !held.isEmpty();
        }
        if (releases) {
            Contexts.post(eventLoop, this::release);
        }
        leave(bytes);
    }

    /** A call stays in the queue while it starts, so that a new one cannot overtake it. */
    private void release() {
        for (Call next = nextReady(); next != null; next = nextReady()) {
            next.start().run();
            synchronized (this) {
                held.remove();
            }
        }
    }

    private synchronized @Nullable Call nextReady() {
        Call first = held.peek();
        return first != null && tryStart(first) ? first : null;
    }

    private void leave(long bytes) {
        gate.leave(bytes);
        endIfDrained();
    }

    private void endIfDrained() {
        if (isClosing && gate.isEmpty()) {
            drained.tryComplete();
        }
    }

    /** The producers' way to the node, which forwards their requests to the leaders. */
    private final class Direct implements NodeConnection {
        @Override
        public Future<Reply> sendTry(Command command) {
            return sendAhead(command);
        }

        @Override
        public void closeIfSilent(long millis) {
            // The node watches its own connections to the leaders.
        }

        @Override
        public Future<Void> close() {
            return InProcessTransport.this.close();
        }
    }
}
