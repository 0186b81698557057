package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.internal.ContextTimers;
import io.walrus.internal.PartitionGrowth;
import io.walrus.internal.PartitionGrowth.Stay;
import io.walrus.internal.report.GrowthReport;
import io.walrus.protocol.Partition;
import io.walrus.protocol.RecordCommand;
import io.walrus.report.TopicState;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** One life of a topic at one number of partitions, as operations on a key need it. Thread-safe. */
final class TopicLayout {
    /**
     * Without a recorded end, only their append times order the records of a key that returns to a
     * partition.
     */
    private static final int CLOCK_ERROR_MILLIS_MAX = 200;

    /**
     * Ends the conditional appends that were routed to a partition by a lower number of partitions.
     *
     * @param end the topic offset after all of them
     * @param aged completes once every leader would give a new record a later time than theirs
     */
    record Fence(long end, Future<Void> aged) {}

    final String topic;
    final long topicId;
    final PartitionGrowth growth;

    /** Whether the nodes refuse a read that was routed by another number of partitions. */
    final boolean isChecked;

    final LateRecords lateRecords = new LateRecords();

    private final List<Long> ids;
    private final GrowthReport report;
    private final boolean hasPendingEnds;
    private final Map<Integer, Fence> fences = new ConcurrentHashMap<>();

    /** When a node last confirmed the id and the number. */
    volatile long confirmedNanos = System.nanoTime();

    TopicLayout(String topic, TopicState state, GrowthReport report, boolean isChecked) {
        this.topic = topic;
        this.topicId = state.topicId();
        this.ids = GrowthReport.idsIn(state);
        this.growth = PartitionGrowth.of(ids);
        this.isChecked = isChecked;
        this.report = report;
        this.hasPendingEnds =
                report.growthEnds().values().stream()
                        .anyMatch(ends -> ends.containsValue(PartitionGrowth.PENDING));
    }

    long idOf(int partition) {
        return ids.isEmpty() ? topicId : ids.get(partition);
    }

    List<Stay> staysOf(Buffer key) {
        return growth.staysOf(key, report::endAt);
    }

    /** Returns a former partition of the key whose leader had yet to record its end. */
    Optional<Stay> pendingStayOf(Buffer key) {
        if (!hasPendingEnds) {
            return Optional.empty();
        }
        return staysOf(key).stream()
                .filter(stay -> stay.recordedEnd().orElse(0) == PartitionGrowth.PENDING)
                .findFirst();
    }

    String nameOf(int partition) {
        return new Partition(topic, partition).name();
    }

    /** A node that is behind may report fewer partitions. */
    boolean agreesWith(TopicState state) {
        return state.topicId() == topicId && state.partitions() <= growth.count();
    }

    Future<Fence> fenceOf(Stay stay, KeyRequests requests) {
        long end = stay.recordedEnd().orElse(PartitionGrowth.PENDING);
        return end == PartitionGrowth.PENDING
                ? settle(stay.partition(), requests)
                : Future.succeededFuture(new Fence(end, Future.succeededFuture()));
    }

    /** A leader of an earlier release can report only its end. */
    private Future<Fence> settle(int partition, KeyRequests requests) {
        Fence known = fences.get(partition);
        if (known != null) {
            return Future.succeededFuture(known);
        }
        String name = nameOf(partition);
        return requests.report(new RecordCommand.Settle(name, growth.count()), OffsetRange.class)
                .map(OffsetRange::end)
                .recover(
                        failure ->
                                UnsupportedVerb.isCauseOf(failure)
                                        ? requests.endOf(name)
                                        : Future.failedFuture(failure))
                .map(
                        end ->
                                new Fence(
                                        end,
                                        ContextTimers.delay(
                                                requests.context, CLOCK_ERROR_MILLIS_MAX)))
                .map(fence -> fences.merge(partition, fence, (first, later) -> first));
    }
}
