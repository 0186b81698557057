package io.walrus.node;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.walrus.node.observe.metrics.RegistryMetrics;
import java.time.Duration;
import java.util.Objects;

/**
 * Reports the metrics of an embedded node to the application's Micrometer registry.
 *
 * <pre>{@code
 * node.start().onSuccess(started -> new NodeMeters(started).bindTo(registry));
 * }</pre>
 *
 * <p>These are the meters of the node's {@code /metrics} page, except those of the JVM, and they do
 * not need an HTTP port. Each has the tag {@code node}, so several nodes can share a registry. The
 * meters are removed when the node stops.
 *
 * <p>{@code walrus.disk.free} queries the file system, so scrape the registry outside the event
 * loop.
 */
public final class NodeMeters implements MeterBinder {

    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(10);

    private final WalrusNode node;
    private final Tags tags;
    private final Duration refreshInterval;

    /** Creates a binder for the node. */
    public NodeMeters(WalrusNode node) {
        this(node, Tags.empty());
    }

    /** Creates a binder that adds tags to each meter, such as the name of the node's cluster. */
    public NodeMeters(WalrusNode node, Iterable<Tag> tags) {
        this(node, tags, REFRESH_INTERVAL);
    }

    /**
     * Creates a binder that refreshes the gauges of health, cursors and groups at the given
     * interval, instead of every 10 seconds. All other meters are always current.
     */
    public NodeMeters(WalrusNode node, Iterable<Tag> tags, Duration refreshInterval) {
        if (refreshInterval.toMillis() < 1) {
            throw new IllegalArgumentException(
                    "the refresh interval must be at least 1 ms, got " + refreshInterval);
        }
        this.node = Objects.requireNonNull(node, "node");
        this.tags = Tags.of(tags);
        this.refreshInterval = refreshInterval;
    }

    /**
     * Registers the meters. Appends, syncs and rollovers are counted from this moment.
     *
     * @throws IllegalStateException if the node is not running, or the registry already has the
     *     meters of a node with the same id and tags
     */
    @Override
    public void bindTo(MeterRegistry registry) {
        node.attach(
                console -> {
                    var metrics =
                            new RegistryMetrics(
                                    console.status(),
                                    console.lags(),
                                    console.fanOut(),
                                    registry,
                                    tags,
                                    refreshInterval);
                    return metrics::close;
                });
    }
}
