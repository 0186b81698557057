package io.walrus.node.observe.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.walrus.node.observe.event.EventLog;
import io.walrus.node.observe.status.NodeStatus;
import io.walrus.node.observe.status.ReaderLags;
import io.walrus.protocol.KafkaLag;
import io.walrus.report.GroupReport;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A node's {@link NodeMetrics} in a registry of the application.
 *
 * <p>The meters are registered through a private composite registry, so the application's
 * configuration is untouched and exactly these meters can be removed again. A registry does not
 * announce a scrape, so a thread of this class refreshes the gauges of health, cursors and groups.
 * That thread also removes the meters, of which there may be thousands.
 */
public final class RegistryMetrics {

    private static final System.Logger LOG = System.getLogger(RegistryMetrics.class.getName());
    private static final long REPORT_SECONDS_MAX = 30;

    private final NodeStatus status;
    private final ReaderLags lags;
    private final MetricsFanOut fanOut;
    private final CompositeMeterRegistry own = new CompositeMeterRegistry();
    private final NodeMetrics metrics;
    private final ScheduledExecutorService thread;
    private final Future<?> refreshing;

    /**
     * Registers the meters of a running node.
     *
     * @throws IllegalStateException if the registry has meters with the same node id and tags
     */
    public RegistryMetrics(
            NodeStatus status,
            ReaderLags lags,
            MetricsFanOut fanOut,
            MeterRegistry registry,
            Tags tags,
            Duration refreshInterval) {
        String node = Integer.toString(status.facts().nodeId());
        if (registry.find(MetricName.TOPICS.id).tags(tags).tag("node", node).meter() != null) {
            throw new IllegalStateException(
                    "the registry already has the meters of a node with the id %s; bind each node once, and give nodes of different clusters different tags"
                            .formatted(node));
        }
        this.status = status;
        this.lags = lags;
        this.fanOut = fanOut;
        own.config().commonTags(tags);
        own.add(registry);
        // The console's metrics already write the events to the node's log of events.
        metrics = new NodeMetrics(status, new EventLog(System::currentTimeMillis), own);
        fanOut.add(metrics);
        thread =
                Executors.newSingleThreadScheduledExecutor(
                        task -> {
                            var daemon = new Thread(task, "walrus-meters-" + node);
                            daemon.setDaemon(true);
                            return daemon;
                        });
        refreshing =
                thread.scheduleWithFixedDelay(
                        this::refresh, 0, refreshInterval.toMillis(), TimeUnit.MILLISECONDS);
    }

    private void refresh() {
        try {
            CompletionStage<List<ReaderLags.Cursor>> cursors = lags.cursors();
            CompletionStage<List<GroupReport>> groups = status.groups();
            CompletionStage<List<KafkaLag>> kafkaGroups = lags.kafkaGroups();
            metrics.show(await(status.verdict()));
            metrics.show(await(cursors), await(groups), await(kafkaGroups));
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException | RuntimeException failure) {
            LOG.log(
                    Level.WARNING,
                    "cannot refresh the gauges of health, cursors and groups, so they keep their values",
                    failure);
        }
    }

    private static <T> T await(CompletionStage<T> report)
            throws InterruptedException, ExecutionException, TimeoutException {
        return report.toCompletableFuture().get(REPORT_SECONDS_MAX, TimeUnit.SECONDS);
    }

    /** Removes the meters from the application's registry, which stays open. Call it once. */
    public CompletionStage<Void> close() {
        fanOut.remove(metrics);
        refreshing.cancel(true);
        CompletionStage<Void> removed =
                CompletableFuture.runAsync(() -> own.getMeters().forEach(own::remove), thread);
        thread.shutdown();
        return removed;
    }
}
