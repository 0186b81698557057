package io.walrus.node.assembly.maintenance;

import io.vertx.core.Future;
import io.vertx.core.VerticleBase;
import io.walrus.metadata.MetadataService;
import io.walrus.node.routing.RoutingOptions;
import io.walrus.node.task.Scheduler;

/**
 * Starts and stops {@link Maintenance}: its timers, and its subscription to the metadata.
 *
 * <p>Deploy one instance, after storage and metadata are open.
 */
public final class RoutingVerticle extends VerticleBase {

    private final Maintenance maintenance;
    private final MetadataService metadata;
    private final RoutingOptions options;
    private final Scheduler scheduler;
    private MetadataService.Subscription subscription;

    public RoutingVerticle(
            Maintenance maintenance,
            MetadataService metadata,
            RoutingOptions options,
            Scheduler scheduler) {
        this.scheduler = scheduler;
        this.maintenance = maintenance;
        this.metadata = metadata;
        this.options = options;
    }

    @Override
    public Future<?> start() {
        subscription = metadata.onChange(maintenance::onChange);
        // The first check visits every topic, which can take seconds.
        return vertx.executeBlocking(
                () -> {
                    maintenance.start();
                    maintenance.startTimers(scheduler, options);
                    return null;
                });
    }

    @Override
    public Future<?> stop() {
        subscription.close();
        maintenance.stop();
        return Future.succeededFuture();
    }
}
