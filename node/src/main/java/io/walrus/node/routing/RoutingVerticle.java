package io.walrus.node.routing;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.walrus.metadata.MetadataService;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.peer.PeerOptions;
import io.walrus.node.routing.wait.Waiters;
import io.walrus.node.task.Maintenance;
import io.walrus.node.task.Scheduler;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Owns a node's routing: the links to other nodes, the data plane with its router, append queues
 * and waiters, and the subscription and timers that keep them up to date with the metadata.
 *
 * <p>Requests do not pass through this verticle's event loop. Each connection calls the data plane
 * on its own thread, so routing needs no thread switch.
 *
 * <p>Deploy one instance, after storage and metadata are open. A node stops it in four steps,
 * because its listeners need the routing until they have closed: {@link #stopWaiting}, {@link
 * #quiesceCursors}, {@link #stopMaintenance} and the undeployment. Any thread may call.
 */
public final class RoutingVerticle extends VerticleBase {

    /** The parts of the data plane that this verticle starts and stops. */
    public record Parts(
            Maintenance maintenance,
            Waiters waiters,
            Supplier<CompletionStage<Void>> quiesceCursors) {}

    private final MetadataService metadata;
    private final RoutingOptions options;
    private final PeerOptions peerOptions;
    private final Scheduler scheduler;
    private final Function<PeerLinks, Parts> newPlane;

    private volatile @Nullable PeerLinks peers;
    private volatile @Nullable Parts plane;
    private volatile MetadataService.@Nullable Subscription subscription;
    private volatile Future<?> started = Future.succeededFuture();

    public RoutingVerticle(
            MetadataService metadata,
            RoutingOptions options,
            PeerOptions peerOptions,
            Scheduler scheduler,
            Function<PeerLinks, Parts> newPlane) {
        this.metadata = metadata;
        this.options = options;
        this.peerOptions = peerOptions;
        this.scheduler = scheduler;
        this.newPlane = newPlane;
    }

    @Override
    public Future<?> start() {
        Promise<Parts> opened = Promise.promise();
        started = opened.future();
        // The first check visits every topic, which can take seconds.
        vertx.executeBlocking(this::open).onComplete(opened);
        // Vert.x does not stop a verticle that has failed to start.
        return started.recover(cause -> stop().transform(closed -> Future.failedFuture(cause)));
    }

    private Parts open() {
        var links = new PeerLinks(vertx, peerOptions, scheduler);
        peers = links;
        Parts created = newPlane.apply(links);
        plane = created;
        subscription = metadata.onChange(created.maintenance()::onChange);
        created.maintenance().start();
        created.maintenance()
                .startTimers(scheduler, options.leaseSyncMillis(), options.monitorMillis());
        return created;
    }

    /** Empty until the start has created the data plane. */
    Optional<Parts> plane() {
        return Optional.ofNullable(plane);
    }

    /** Empty until the start has created the links. */
    public Optional<PeerLinks> peers() {
        return Optional.ofNullable(peers);
    }

    /**
     * Lets the shared cursors that need this node finish their reads, here and on other nodes. It
     * never fails, and waits at most as long as a request does.
     */
    public Future<Void> quiesceCursors() {
        if (plane == null) {
            return Future.succeededFuture();
        }
        CompletionStage<Void> idle =
                scheduler.within(
                        options.rpcTimeoutMillis(),
                        plane.quiesceCursors().get(),
                        TimeoutException::new);
        return Future.fromCompletionStage(idle).otherwiseEmpty();
    }

    /** Ends all long polls, now and later, so that they do not delay a shutdown. */
    public void stopWaiting() {
        plane().ifPresent(open -> open.waiters().stop());
    }

    /** Ends the background work, after any start in progress. Requests are still routed. */
    public Future<Void> stopMaintenance() {
        return started.transform(
                ended -> {
                    MetadataService.Subscription open = subscription;
                    subscription = null;
                    if (open != null) {
                        open.close();
                        plane().orElseThrow().maintenance().stop();
                    }
                    return Future.succeededFuture();
                });
    }

    @Override
    public Future<?> stop() {
        stopWaiting();
        return stopMaintenance().eventually(this::closePeers);
    }

    private Future<Void> closePeers() {
        return peers == null ? Future.succeededFuture() : peers.close();
    }
}
