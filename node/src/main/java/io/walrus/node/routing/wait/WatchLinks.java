package io.walrus.node.routing.wait;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.NodeMetadata;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.task.Scheduler;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.WatchCommand;
import io.walrus.protocol.WatchCommand.Item;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/**
 * Sends watches and signals to other nodes.
 *
 * <p>At a node that does not know WATCH, each watch is a WAIT that occupies a connection, so their
 * number is limited. Any other watch simply ends after a pause, which makes its waiters poll. Any
 * thread may call; nothing blocks.
 */
final class WatchLinks {

    static final int CONNECTIONS_MAX = 256;

    private static final int WAIT_MILLIS = 4_000;

    private final int self;
    private final PeerLinks peers;
    private final Scheduler scheduler;
    private final Semaphore connections = new Semaphore(CONNECTIONS_MAX);

    /** Whether a boot of a node signals the work of its groups. */
    private final Map<NodeMetadata, Boolean> signalsWork = new ConcurrentHashMap<>();

    /** The latest boot of each node that did not know WATCH. */
    private final Map<Integer, NodeMetadata> olderBoots = new ConcurrentHashMap<>();

    WatchLinks(int self, PeerLinks peers, Scheduler scheduler) {
        this.self = self;
        this.peers = peers;
        this.scheduler = scheduler;
    }

    /**
     * Sends encoded items, and returns whether the node has received them.
     *
     * @param ended gets each watch that ends at an older node, which sends no signals
     */
    CompletionStage<Boolean> send(NodeMetadata node, List<Buffer> items, Consumer<Item> ended) {
        var command = new WatchCommand(self, items);
        if (node.equals(olderBoots.get(node.id()))) {
            for (Item item : command.items()) {
                if (!item.isSignal()) {
                    watch(node, item).thenRun(() -> ended.accept(item));
                }
            }
            return CompletableFuture.completedStage(true);
        }
        return peers.askNode(node, command)
                .thenCompose(
                        reply -> {
                            if (reply instanceof Reply.Err err
                                    && err.code() == ErrorCode.NO_COMMAND) {
                                olderBoots.put(node.id(), node);
                                return send(node, items, ended);
                            }
                            return CompletableFuture.completedStage(reply instanceof Reply.Ok);
                        });
    }

    /** Completes when the waiters should check again. */
    CompletionStage<?> watch(NodeMetadata node, Item place) {
        if (place.segment() != Watches.GROUP_SEGMENT) {
            return waitAt(node, place);
        }
        // The workers of a group already pause between two watches.
        return signalsWork(node, place)
                .thenCompose(
                        does ->
                                does
                                        ? waitAt(node, place)
                                        : CompletableFuture.completedStage(true));
    }

    private CompletionStage<Boolean> waitAt(NodeMetadata node, Item place) {
        if (!connections.tryAcquire()) {
            return pause();
        }
        return peers.waitAt(node, waitFor(place, WAIT_MILLIS))
                .whenComplete((value, failure) -> connections.release())
                .exceptionallyCompose(failure -> pause());
    }

    /** A coordinator that does so answers a WAIT of no duration with OK, and others with EMPTY. */
    private CompletionStage<Boolean> signalsWork(NodeMetadata node, Item group) {
        Boolean known = signalsWork.get(node);
        if (known != null) {
            return CompletableFuture.completedStage(known);
        }
        return peers.askBriefly(node, waitFor(group, 0))
                .thenApply(
                        reply -> {
                            if (!(reply instanceof Reply.Err)) {
                                signalsWork.keySet().removeIf(boot -> boot.id() == node.id());
                                signalsWork.put(node, reply instanceof Reply.Ok);
                            }
                            return reply instanceof Reply.Ok;
                        });
    }

    private static Command.Wait waitFor(Item place, int millis) {
        return new Command.Wait(place.partition(), place.segment(), place.offset(), millis);
    }

    private CompletionStage<Boolean> pause() {
        return scheduler.delay(Watches.PAUSE_MILLIS).thenApply(over -> false);
    }
}
