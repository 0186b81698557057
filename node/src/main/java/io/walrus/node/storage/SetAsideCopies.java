package io.walrus.node.storage;

import static io.walrus.node.storage.format.SegmentStreams.streamOf;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.Compacted;
import io.walrus.metadata.Loss;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.engine.HeldStreams;
import io.walrus.node.storage.engine.SegmentLog;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.wal.Wal;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * This node's copies of segments with entries that the cluster has lost and cannot take back.
 * Whatever would delete or rewrite a copy asks {@link #keeps} first.
 *
 * <p>A copy is set aside where it is, so that needs no disk space and no step that a crash could
 * interrupt. The decision follows from the view and the log. It therefore ends automatically when
 * retention, a trim or a deletion removes the segment, or when another node restores it.
 *
 * <p>An ordinary failover sets nothing aside, because the entries beyond its count were never
 * acknowledged. Any thread may call; nothing blocks.
 */
public final class SetAsideCopies {
    private static final System.Logger LOG = System.getLogger(SetAsideCopies.class.getName());

    /**
     * A cursor of this name on a copy records that an operator no longer wants its last entries.
     */
    private static final String DISCARDED = "discarded";

    private static final Comparator<StoredSegment> ORDER =
            Comparator.comparing((StoredSegment segment) -> segment.topic().name())
                    .thenComparingInt(StoredSegment::number)
                    .thenComparingLong(StoredSegment::generation);

    /** The offsets {@code [from, end)} of a copy, which the cluster does not have. */
    public record Copy(StoredSegment segment, long from, long end) {}

    private final Wal wal;
    private final SegmentStore store;
    private final SetAsideReader reader;

    /** The copies that were set aside when they were last examined. */
    private final Set<StoredSegment> found = ConcurrentHashMap.newKeySet();

    SetAsideCopies(Wal wal, SegmentLog log, SegmentStore store) {
        this.wal = wal;
        this.store = store;
        this.reader = new SetAsideReader(log);
    }

    /** Whether the cluster has written off any entries of a segment. */
    public static boolean isWrittenOff(SegmentMetadata known) {
        return known.loss() != Loss.NONE || isCountedAsEmpty(known);
    }

    /**
     * Below feature level 9, a lost segment is merely sealed as empty. Unlike a seal that has asked
     * the replicas, that one records no size. Such a segment must keep its number, even after they
     * have returned, or they would delete the entries that they have set aside.
     */
    public static boolean isCountedAsEmpty(SegmentMetadata known) {
        return known.isSealedEmpty() && known.size().isEmpty();
    }

    /** Whether this copy is set aside, so that it must stay as it is. */
    public boolean keeps(StoredSegment segment, ClusterMetadata view) {
        return examine(segment, view).isPresent();
    }

    /** Returns what is set aside of a copy, and includes that in the {@link #list}. */
    public Optional<Copy> examine(StoredSegment segment, ClusterMetadata view) {
        Optional<Copy> copy =
                segment.topic()
                        .knownIn(view)
                        .filter(topic -> !topic.isInternal() && !topic.isRemoved(segment.number()))
                        .flatMap(topic -> lostPartOf(segment, topic, view));
        if (copy.isEmpty()) {
            found.remove(segment);
        } else if (found.add(segment)) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "This node has set aside entries of {0} that the cluster has lost. To export or delete them, see ''walrus node set-aside --help''",
                    segment);
        }
        return copy;
    }

    /** Returns the copies in the order of their partitions and segments. */
    public List<Copy> list(ClusterMetadata view) {
        return found.stream().sorted(ORDER).flatMap(one -> examine(one, view).stream()).toList();
    }

    /** Reads the next entries of a copy, from an offset on. */
    public CompletionStage<SetAsideReader.Page> read(Copy copy, long offset) {
        return store.onWorker(() -> reader.read(copy, offset));
    }

    /**
     * Deletes a copy durably. One whose first entries may serve as a replica is only marked, and
     * loses the others when it is next compressed, compacted or dropped.
     */
    public CompletionStage<Void> discard(Copy copy, ClusterMetadata view) {
        StoredSegment segment = copy.segment();
        if (segment.knownIn(view)
                .filter(one -> !one.isGivenUp() && !one.isSealedEmpty())
                .isEmpty()) {
            return store.deleteSegment(segment, OptionalLong.empty());
        }
        return store.onWorker(
                () -> {
                    wal.commit(streamOf(segment), DISCARDED, 0);
                    wal.sync();
                    return null;
                });
    }

    private Optional<Copy> lostPartOf(
            StoredSegment segment, TopicMetadata topic, ClusterMetadata view) {
        long end = store.replicas().count(segment);
        if (end == 0) {
            return Optional.empty();
        }
        SegmentMetadata known =
                topic.segment(segment.number()).orElseGet(() -> mergedInto(topic, segment));
        if (known.count().isEmpty()) {
            return Optional.empty();
        }
        long from = firstLost(segment, known, topic, view);
        if (from < end) {
            from = Math.max(from, firstUntrimmed(segment, known, topic));
        }
        return from < end && !isDiscarded(segment)
                ? Optional.of(new Copy(segment, from, end))
                : Optional.empty();
    }

    /** Returns {@link Long#MAX_VALUE} if the cluster has all of the copy, or will restore it. */
    private long firstLost(
            StoredSegment segment,
            SegmentMetadata known,
            TopicMetadata topic,
            ClusterMetadata view) {
        long count = known.count().orElseThrow();
        if (topic.isSuperseded(segment.number(), segment.generation())) {
            if (known.isLost(view)) {
                return 0;
            }
        } else if (known.isGivenUp()
                && (store.replicas().count(segment) < count
                        || store.replicas().isDamaged(segment))) {
            return 0;
        }
        // Damage also keeps an ordinary seal from recording a size.
        boolean isUnmeasured = known.loss() == Loss.NONE && store.replicas().isDamaged(segment);
        if (!isWrittenOff(known)
                || isUnmeasured
                || known.number() != segment.number()
                || segment.generation() > 0) {
            return Long.MAX_VALUE;
        }
        // Version 0.3.0 may have merged later segments into this one.
        return known.parts().size() > 1 ? known.parts().get(1).start() : count;
    }

    private static SegmentMetadata mergedInto(TopicMetadata topic, StoredSegment segment) {
        return topic.segments().stream()
                .takeWhile(one -> one.number() < segment.number())
                .reduce(topic.firstSegment(), (earlier, later) -> later);
    }

    private static long firstUntrimmed(
            StoredSegment segment, SegmentMetadata known, TopicMetadata topic) {
        long start =
                known.parts().stream()
                        .filter(part -> part.number() <= segment.number())
                        .mapToLong(Compacted.Part::start)
                        .max()
                        .orElse(0);
        return topic.startOffset() - known.baseOffset().orElse(topic.startOffset()) - start;
    }

    private boolean isDiscarded(StoredSegment segment) {
        return HeldStreams.hasCursor(wal, streamOf(segment), DISCARDED);
    }
}
