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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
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
 * <p>Deploy one instance, after storage and metadata are open. A node stops it in three steps,
 * because its listeners need the routing until they have closed: {@link #stopWaiting}, {@link
 * #stopMaintenance} and the undeployment. Any thread may call.
 */
public final class RoutingVerticle extends VerticleBase {

    /** The parts of the data plane that this verticle starts and stops. */
    public record Parts(
            Maintenance maintenance,
            Waiters waiters,
            Supplier<CompletionStage<Void>> storeCursors) {}

    private static final long CURSORS_MILLIS_MAX = 2_000;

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
     * Stores the at-least-once cursors, and never fails. A stop does this first, while other nodes
     * that stop too can still confirm it, and again after the last read.
     */
    public Future<Void> storeCursors() {
        if (plane == null) {
            return Future.succeededFuture();
        }
        CompletableFuture<Void> stored = plane.storeCursors().get().toCompletableFuture();
        return Future.fromCompletionStage(
                        stored.orTimeout(CURSORS_MILLIS_MAX, TimeUnit.MILLISECONDS))
                .otherwiseEmpty();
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
        return stopMaintenance().eventually(this::storeCursors).eventually(this::closePeers);
    }

    private Future<Void> closePeers() {
        return peers == null ? Future.succeededFuture() : peers.close();
    }
}
