package io.walrus.internal;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The streams and workers of this JVM that have something to finish. Whatever closes first, a
 * client or an embedded node, drains those that need it, whichever verticle has created them.
 * Thread-safe.
 */
@SuppressWarnings("exports")
public final class RunningStreams {

    /** A stream, a worker, or requests that are queued in a client. */
    public interface Stream {
        Context context();

        /** What identifies its client, or null if it has nothing to finish over that. */
        @Nullable Object client();

        /** Stops it without blocking. The future succeeds within a limited time. */
        Future<?> drain();
    }

    private static final Set<Stream> ALL = ConcurrentHashMap.newKeySet();

    private RunningStreams() {}

    public static void add(Stream stream) {
        ALL.add(stream);
    }

    public static void remove(Stream stream) {
        ALL.remove(stream);
    }

    /** Tells the selected streams to stop, and leaves alone those that start later. */
    public static void startDraining(Predicate<Stream> selected) {
        ALL.stream().filter(selected).toList().forEach(Stream::drain);
    }

    /** Drains the selected streams. If there are none, the future has already succeeded. */
    public static Future<Void> drain(Predicate<Stream> selected) {
        List<Stream> first = ALL.stream().filter(selected).toList();
        // Their last handlers may queue further acknowledgements.
        return drain(first)
                .compose(
                        ended ->
                                drain(
                                        ALL.stream()
                                                .filter(selected)
                                                .filter(later -> !first.contains(later))
                                                .toList()));
    }

    /** The result has no context, because those of the streams may end before the caller's. */
    private static Future<Void> drain(List<Stream> streams) {
        Promise<Void> drained = Promise.promise();
        Future.join(streams.stream().map(Stream::drain).toList())
                .onComplete(ended -> drained.complete());
        return drained.future();
    }

    /**
     * Drains the streams that use the given transports of a node. If Vert.x is closing, it drains
     * all of that instance's streams, because they may reach the node over TCP.
     */
    public static Future<Void> drainBeforeNode(Vertx vertx, Set<?> transports) {
        boolean isClosing = isClosing(vertx);
        return drain(
                stream -> {
                    Object client = stream.client();
                    return client != null
                            && (transports.contains(client)
                                    || (isClosing && stream.context().owner().equals(vertx)));
                });
    }

    /** Whether {@link Vertx#close} has been called. Vert.x has no public API for this. */
    public static boolean isClosing(Vertx vertx) {
        return vertx instanceof VertxInternal internal && internal.closeFuture().isClosed();
    }
}
