package io.walrus.node.storage.copy;

import static io.walrus.node.storage.format.SegmentStreams.streamOf;

import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.packed.DescriptionCache;
import io.walrus.node.storage.packed.DescriptionCache.Reload;
import io.walrus.node.storage.packed.PackedSegment;
import io.walrus.node.storage.packed.StoredLog;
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
public final class SegmentSizes {

    /** A follower may have stored batches before its view reached the level that counts them. */
    private record Measured(StoredSegment segment, SegmentSize size, boolean countsBatches)
            implements DescriptionCache.Item {}

    private final Wal wal;
    private final StoredLog log;
    private final ReplicaStore replicas;

    /** The newest segment of each topic is asked for regularly. The others go to the cache. */
    private final Map<StoredTopic, Measured> newest = new ConcurrentHashMap<>();

    public SegmentSizes(Wal wal, StoredLog log, ReplicaStore replicas) {
        this.log = log;
        this.wal = wal;
        this.replicas = replicas;
    }

    /**
     * Measures those of the segments that have a whole copy here.
     *
     * @param readable how many entries of a segment can be read
     * @param isLedHere whether this node leads a segment under an epoch
     */
    public Map<Integer, SegmentSize> of(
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
            } else if ((known.size().isPresent() || segment.generation() > 0)
                    && isWhole(segment, count)) {
                // This needs no read, and includes the times of entries that compaction removed.
                known.size().ifPresent(size -> held.put(known.number(), size));
            } else {
                of(segment, count).ifPresent(size -> held.put(known.number(), size));
            }
        }
        return held;
    }

    /** Measures the first entries of a segment; empty if they are missing or unreadable here. */
    public Optional<SegmentSize> of(StoredSegment segment, long readable) {
        boolean countsBatches = replicas.savings().areBatchesAllowed();
        Measured known = newest.get(segment.topic());
        if (known == null || !known.segment().equals(segment)) {
            known = log.cache().find(segment, Measured.class, readable);
        }
        if (known != null
                && known.size().entries() == readable
                && known.countsBatches() == countsBatches) {
            return Optional.of(known.size());
        }
        try {
            Optional<SegmentSize> size = measure(segment, readable);
            size.ifPresent(found -> keep(new Measured(segment, found, countsBatches)));
            return size;
        } catch (WalException gone) {
            if (gone.kind() == WalException.Kind.NO_TOPIC
                    || gone.kind() == WalException.Kind.DAMAGED) {
                return Optional.empty();
            }
            throw gone;
        }
    }

    private Optional<SegmentSize> measure(StoredSegment segment, long readable) {
        if (!isWhole(segment, readable)) {
            return Optional.empty();
        }
        var size =
                readable == 0
                        ? SegmentSize.EMPTY
                        : log.inEitherForm(
                                segment,
                                () -> measureOriginal(segment, readable),
                                PackedSegment::size);
        return Optional.of(size);
    }

    private void keep(Measured measured) {
        StoredSegment segment = measured.segment();
        Measured kept =
                newest.merge(
                        segment.topic(),
                        measured,
                        (known, added) ->
                                known.segment().number() > segment.number() ? known : added);
        if (!kept.equals(measured)) {
            log.cache().keep(segment, measured.size().entries(), measured, Reload.CHEAP);
        }
    }

    private boolean isWhole(StoredSegment segment, long count) {
        return replicas.isHeld(segment)
                && replicas.count(segment) >= count
                && !replicas.isDamaged(segment);
    }

    private SegmentSize measureOriginal(StoredSegment segment, long readable) {
        String stream = streamOf(segment);
        return new SegmentSize(
                readable,
                replicas.savings().of(segment) + wal.usedBytes(stream),
                appendedAt(stream, 0),
                appendedAt(stream, readable - 1));
    }

    private long appendedAt(String stream, long offset) {
        return wal.readAt(stream, offset, 1).get(0).timestampMillis();
    }

    public void forget(StoredSegment segment) {
        newest.computeIfPresent(
                segment.topic(), (topic, known) -> known.segment().equals(segment) ? null : known);
    }

    public void forget(Set<StoredTopic> topics) {
        topics.forEach(newest::remove);
    }
}
