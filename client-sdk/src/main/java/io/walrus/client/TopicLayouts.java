package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.internal.ContextTimers;
import io.walrus.internal.PartitionGrowth.Stay;
import io.walrus.internal.report.GrowthReport;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.report.ReportJson;
import io.walrus.report.TopicState;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;

/**
 * Looks up the layouts of the partitioned topics whose keys a client reads or checks. Thread-safe.
 */
final class TopicLayouts {
    /** A topic can be deleted and created again with the same number of partitions. */
    private static final long TRUSTED_NANOS =
            TimeUnit.MILLISECONDS.toNanos(PartitionCounts.REFRESH_MILLIS);

    /** Nodes that disagree about a topic must not keep a load from ending. */
    private static final int TRIES_MAX = 10;

    /** It doubles after each try, so a node that is behind gets about two seconds to catch up. */
    private static final long PAUSE_MILLIS_MIN = 4;

    private final PartitionCounts cache;

    TopicLayouts(PartitionCounts cache) {
        this.cache = cache;
    }

    /** Repeats a step that has met an outdated layout, or fails if it has been tried too often. */
    static <T> Future<T> retry(
            String topic, int tried, KeyRequests requests, IntFunction<Future<T>> step) {
        return tried + 1 == TRIES_MAX
                ? Future.failedFuture(disagreement(topic))
                : ContextTimers.delay(requests.context, PAUSE_MILLIS_MIN << tried)
                        .compose(paused -> step.apply(tried + 1));
    }

    private static WalrusClientException disagreement(String topic) {
        return WalrusClientException.refused(
                new Command.State(topic),
                new Reply.Err(
                        ErrorCode.NO_LEADER,
                        "the nodes disagree about the partitions of %s, so the key's history could be incomplete; try again"
                                .formatted(topic)));
    }

    /**
     * Returns a layout in which no end of the key's former partitions is pending. It uses the
     * cached one if that has at least this many partitions, however old it is.
     */
    Future<TopicLayout> cached(String topic, int countMin, Buffer key, KeyRequests requests) {
        return cached(topic, countMin, key, requests, 0);
    }

    private Future<TopicLayout> cached(
            String topic, int countMin, Buffer key, KeyRequests requests, int tried) {
        IntFunction<Future<TopicLayout>> again =
                next -> cached(topic, countMin, key, requests, next);
        return lookUp(topic, countMin, requests)
                .compose(
                        layout -> {
                            Stay pending = layout.pendingStayOf(key).orElse(null);
                            if (pending == null) {
                                return Future.succeededFuture(layout);
                            }
                            cache.forget(layout);
                            // This outlasts a failover. A leader that answers is about to record
                            // its end.
                            return layout.fenceOf(pending, requests)
                                    .compose(fence -> retry(topic, tried, requests, again));
                        });
    }

    private Future<TopicLayout> lookUp(String topic, int countMin, KeyRequests requests) {
        PartitionCounts.Known known = cache.of(topic);
        TopicLayout layout = known == null ? null : known.layout();
        if (layout != null && layout.growth.count() >= countMin) {
            return Future.succeededFuture(layout);
        }
        var state = new Command.State(topic);
        return VerbClient.read(
                        requests.send(state),
                        state,
                        reply -> layoutIn(topic, VerbClient.json(reply)))
                .map(cache::keep);
    }

    private TopicLayout layoutIn(String topic, JsonObject state) {
        GrowthReport growth = ReportJson.read(state, GrowthReport.class);
        return new TopicLayout(
                topic,
                ReportJson.read(state, TopicState.class),
                growth,
                cache.isCheckedWith(growth));
    }

    /** Like {@link #cached}, but has a node confirm an old one. */
    Future<TopicLayout> recent(String topic, int countMin, Buffer key, KeyRequests requests) {
        return cached(topic, countMin, key, requests)
                .compose(
                        layout ->
                                System.nanoTime() - layout.confirmedNanos < TRUSTED_NANOS
                                        ? Future.succeededFuture(layout)
                                        : confirm(layout, requests)
                                                .compose(
                                                        isCurrent ->
                                                                cached(
                                                                        topic, countMin, key,
                                                                        requests)));
    }

    /** Completes with whether a layout is still current, and otherwise forgets it. */
    Future<Boolean> confirm(TopicLayout layout, KeyRequests requests) {
        return requests.report(new RecordCommand.Leader(layout.nameOf(0)), TopicState.class)
                .map(
                        state -> {
                            if (!layout.agreesWith(state)) {
                                cache.forget(layout);
                                return false;
                            }
                            layout.confirmedNanos = System.nanoTime();
                            return true;
                        });
    }
}
