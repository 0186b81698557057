package io.walrus.node.routing;

import io.vertx.core.Future;
import io.walrus.protocol.Command;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Long polls of this node at the leaders of topics, so that an append wakes the consumers here
 * without a timer.
 *
 * <p>Each takes a connection, so consumers of a topic share one and their number is limited. They
 * are hints only: a consumer without one is checked at the next tick. Any thread; nothing blocks.
 */
final class LeaderWatches {
    static final int WATCHES_MAX = 256;
    private static final int WATCH_MILLIS = 1_000;

    /** Sends a WAIT to a node; completes with true if there is an entry. */
    interface Leaders {
        Future<Boolean> waitAt(int node, Command.Wait wait);
    }

    private record Watch(int node, String topic, int segment) {}

    private final Leaders leaders;
    private final Consumer<String> whenReadable;
    private final Set<Watch> watches = ConcurrentHashMap.newKeySet();

    LeaderWatches(Leaders leaders, Consumer<String> whenReadable) {
        this.leaders = leaders;
        this.whenReadable = whenReadable;
    }

    /**
     * Reports the topic when the node has an entry at that place; segment 0 is the shared cursor.
     */
    void watch(int node, String topic, int segment, long offset) {
        var watch = new Watch(node, topic, segment);
        if (watches.size() < WATCHES_MAX && watches.add(watch)) {
            leaders.waitAt(node, new Command.Wait(topic, segment, offset, WATCH_MILLIS))
                    .onComplete(
                            found -> {
                                watches.remove(watch);
                                if (found.succeeded() && found.result()) {
                                    whenReadable.accept(topic);
                                }
                            });
        }
    }
}
