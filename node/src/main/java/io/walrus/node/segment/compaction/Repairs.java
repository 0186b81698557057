package io.walrus.node.segment.compaction;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.OutOfMemory;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Chooses the merged and compacted segments that are rewritten because no replica is intact.
 *
 * <p>A rewrite takes each entry from any replica that can read it, and leaves out those that were
 * trimmed. Damage therefore costs no more than it would in the original segments, each of which
 * could be copied or removed on its own. Thread-safe.
 */
final class Repairs {
    private static final System.Logger LOG = System.getLogger(Repairs.class.getName());

    private static final long RETRY_MILLIS = 10_000;

    /** Entries that no replica can read usually stay so until they are trimmed. */
    private static final long UNREADABLE_RETRY_MILLIS = TimeUnit.HOURS.toMillis(1);

    private record Failure(long trimmedOffsets, long retryMillis) {}

    private final CleanerNode node;
    private final Map<StoredSegment, Failure> failures = new ConcurrentHashMap<>();
    private volatile Map<String, List<StoredSegment>> damaged = Map.of();

    Repairs(CleanerNode node) {
        this.node = node;
    }

    /** Reads the nodes' latest reports, and returns the partitions with damage. */
    Set<String> refresh() {
        List<StoredSegment> all =
                node.metadata().view().featureLevel() >= FeatureLevel.OWNERSHIP
                        ? node.survey().damagedOnAllReplicas()
                        : List.of();
        failures.keySet().retainAll(all);
        damaged = all.stream().collect(Collectors.groupingBy(one -> one.topic().name()));
        return damaged.keySet();
    }

    /** Returns a segment whose repair may succeed now. */
    Optional<SegmentMetadata> next(TopicMetadata topic) {
        for (StoredSegment segment : damaged.getOrDefault(topic.name(), List.of())) {
            Optional<SegmentMetadata> due =
                    topic.segment(segment.number())
                            .filter(
                                    known ->
                                            StoredSegment.of(topic, known.number()).equals(segment))
                            .filter(known -> isDue(segment, known, topic.trimmedOffsets(known, 0)));
            if (due.isPresent()) {
                return due;
            }
        }
        return Optional.empty();
    }

    private boolean isDue(StoredSegment segment, SegmentMetadata known, long trimmedOffsets) {
        Failure last = failures.get(segment);
        return known.remote().isEmpty()
                && trimmedOffsets < known.count().orElseThrow()
                && node.liveNodes().get().containsAll(known.holders(node.metadata().view()))
                && (last == null
                        || last.trimmedOffsets() < trimmedOffsets
                        || last.retryMillis() <= nowMillis());
    }

    void failed(TopicMetadata topic, SegmentMetadata known, Throwable cause) {
        OutOfMemory.check(cause);
        StoredSegment segment = StoredSegment.of(topic, known.number());
        Reply.Err error = Refusals.of(cause);
        long pauseMillis =
                error.code() == ErrorCode.DAMAGED ? UNREADABLE_RETRY_MILLIS : RETRY_MILLIS;
        var failure = new Failure(topic.trimmedOffsets(known, 0), nowMillis() + pauseMillis);
        Failure last = failures.put(segment, failure);
        if (last == null || last.trimmedOffsets() < failure.trimmedOffsets()) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "every replica of {0} is damaged, and it could not be rewritten: {1}",
                    segment,
                    error.message());
        }
    }

    private long nowMillis() {
        return node.store().clock().monotonicMillis();
    }
}
