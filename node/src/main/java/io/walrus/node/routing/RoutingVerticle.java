package io.walrus.node.routing;

import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.walrus.metadata.MetadataService;

/**
 * Runs the timers of {@link Maintenance} on one event loop: the lease sync and the monitor.
 *
 * <p>Deploy one instance, after storage and metadata are open.
 */
public final class RoutingVerticle extends VerticleBase {

    private final Maintenance maintenance;
    private final MetadataService metadata;
    private final RoutingOptions options;
    private MetadataService.Subscription subscription;

    public RoutingVerticle(
            Maintenance maintenance, MetadataService metadata, RoutingOptions options) {
        this.maintenance = maintenance;
        this.metadata = metadata;
        this.options = options;
    }

    @Override
    public Future<?> start() {
        subscription = metadata.onChange(maintenance::onChange);
        maintenance.start();
        vertx.setPeriodic(options.leaseSyncMillis(), tick -> maintenance.tick());
        vertx.setPeriodic(options.monitorMillis(), tick -> maintenance.monitor());
        return Future.succeededFuture();
    }

    @Override
    public Future<?> stop() {
        subscription.close();
        maintenance.stop();
        return Future.succeededFuture();
    }
}
