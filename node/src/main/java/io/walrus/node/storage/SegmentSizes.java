package io.walrus.node.storage;

import static io.walrus.node.storage.SegmentStreams.streamOf;

import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicMetadata;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.function.ToLongFunction;

/**
 * Measures the segments on this node, each one again only when it has got more entries. On storage
 * workers.
 */
final class SegmentSizes {

    private final Wal wal;
    private final ReplicaStore replicas;
    private final Map<StoredSegment, SegmentSize> measured = new ConcurrentHashMap<>();

    SegmentSizes(Wal wal, ReplicaStore replicas) {
        this.wal = wal;
        this.replicas = replicas;
    }

    /**
     * Measures those of the segments that have a whole copy here.
     *
     * @param readable how many entries of a segment can be read
     * @param isLedHere whether this node leads a segment under an epoch
     */
    Map<Integer, SegmentSize> of(
            TopicMetadata topic,
            List<SegmentMetadata> segments,
            ToLongFunction<StoredSegment> readable,
            BiPredicate<StoredSegment, Long> isLedHere) {
        var held = new HashMap<Integer, SegmentSize>();
        for (SegmentMetadata known : segments) {
            StoredSegment segment = StoredSegment.of(topic, known.number());
            long count = known.count().orElseGet(() -> readable.applyAsLong(segment));
            // An empty segment may have no stream.
            if (count == 0 && (known.isSealedEmpty() || isLedHere.test(segment, known.epoch()))) {
                held.put(known.number(), SegmentSize.EMPTY);
            } else {
                of(segment, count).ifPresent(size -> held.put(known.number(), size));
            }
        }
        return held;
    }

    /** Measures the first entries of a segment; empty if they are missing or unreadable here. */
    Optional<SegmentSize> of(StoredSegment segment, long readable) {
        SegmentSize known = measured.get(segment);
        if (known != null && known.entries() == readable) {
            return Optional.of(known);
        }
        try {
            return measure(segment, readable);
        } catch (WalException gone) {
            if (gone.kind() == WalException.Kind.NO_TOPIC
                    || gone.kind() == WalException.Kind.DAMAGED) {
                return Optional.empty();
            }
            throw gone;
        }
    }

    private Optional<SegmentSize> measure(StoredSegment segment, long readable) {
        String stream = streamOf(segment);
        if (!wal.exists(stream)
                || wal.endOffset(stream) < readable
                || replicas.isDamaged(segment)) {
            return Optional.empty();
        }
        var size =
                readable == 0
                        ? SegmentSize.EMPTY
                        : new SegmentSize(
                                readable,
                                wal.usedBytes(stream),
                                appendedAt(stream, 0),
                                appendedAt(stream, readable - 1));
        measured.put(segment, size);
        return Optional.of(size);
    }

    private long appendedAt(String stream, long offset) {
        return wal.readAt(stream, offset, 1).get(0).timestampMillis();
    }

    void forget(StoredSegment segment) {
        measured.remove(segment);
    }

    void forget(Set<StoredTopic> topics) {
        measured.keySet().removeIf(segment -> topics.contains(segment.topic()));
    }
}
