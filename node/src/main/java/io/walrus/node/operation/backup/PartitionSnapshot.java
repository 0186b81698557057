package io.walrus.node.operation.backup;

import io.walrus.internal.JsonDocument.UnknownKeys;
import io.walrus.internal.backup.SavedPartition;
import io.walrus.internal.backup.SavedSegment;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.Compacted;
import io.walrus.metadata.CompactionState;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.KeyMetadata;
import io.walrus.metadata.Loss;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.ProducerCheckpoint;
import io.walrus.metadata.ReadRule;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.Replica;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TransactionCheckpoint;
import io.walrus.metadata.TrimPoint;
import io.walrus.node.operation.append.PartitionTransactions.Cut;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.storage.producer.ProducerHistoryFormat;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Retention;
import io.walrus.protocol.TopicName;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Converts between the metadata of a partition and the JSON that a backup stores for it. The JSON
 * names no node, so it can be restored into a cluster of any size.
 */
final class PartitionSnapshot {

    /** Holds the segments that are empty or that the backup lacks. No member has this store. */
    static final Replica NOWHERE = new Replica(0, "none");

    /**
     * The cluster into which a partition is restored.
     *
     * @param next the placement of the open segment
     * @param givesUp whether the segments that the backup lacks are marked as given up, which
     *     requires {@link FeatureLevel#RECOVERY}
     * @param hasSafeguards whether it has feature level 10. Below that level, a merged segment
     *     counts as a compacted one, and removed holes are not counted.
     * @param recordsGrowth whether it has feature level 13
     * @param nowMillis the time from which tombstones age again, so that the restored consumers
     *     have as long to read them as the original ones had
     */
    record Target(
            Placement next,
            boolean givesUp,
            boolean hasSafeguards,
            boolean recordsGrowth,
            long nowMillis) {}

    private PartitionSnapshot() {}

    /**
     * Describes a partition up to a cut.
     *
     * @param featureLevel the cluster's level after the cut was made
     */
    static SavedPartition write(
            ClusterMetadata view,
            Cut cut,
            CursorPosition cursor,
            Map<String, CursorPosition> namedCursors,
            int featureLevel) {
        TopicMetadata topic = cut.topic();
        var settings =
                new SavedPartition.Settings(
                        topic.reads().word(),
                        topic.replicas(),
                        topic.settings(),
                        topic.retention().map(RetentionRule::word),
                        UnknownKeys.NONE);
        var named = new LinkedHashMap<String, SavedPartition.Place>();
        namedCursors.forEach((name, place) -> named.put(name, write(place)));
        return new SavedPartition(
                topic.name(),
                topic.id(),
                topic.partitions(),
                settings,
                topic.firstSegment().baseOffset().orElse(0),
                topic.removedCounts(),
                write(cursor),
                named,
                topic.segments().stream().map(segment -> write(view, cut, segment)).toList(),
                topic.removedHoles(),
                topic.trim().map(PartitionSnapshot::write),
                topic.producers().map(PartitionSnapshot::write),
                topic.compaction().map(PartitionSnapshot::write),
                cut.checkpoint().map(PartitionSnapshot::write),
                false,
                levelNeededBy(topic, featureLevel),
                topic.keys().growthEnds(),
                UnknownKeys.NONE);
    }

    /**
     * A restore copies the state of a group without reading it. From level 13 on, that state has
     * records that earlier nodes cannot load, so it needs the level at which it was written.
     */
    private static int levelNeededBy(TopicMetadata topic, int featureLevel) {
        return topic.kind() == TopicKind.GROUP_STATE && featureLevel >= FeatureLevel.INTEGRITY
                ? featureLevel
                : 0;
    }

    private static SavedSegment write(ClusterMetadata view, Cut cut, SegmentMetadata segment) {
        boolean isOpen = segment.state() == SegmentState.OPEN;
        return new SavedSegment(
                segment.number(),
                segment.epoch(),
                isOpen ? cut.count() : segment.count().orElse(0),
                segment.compacted().map(result -> write(result, segment)),
                segment.remote().map(RemoteCopy::bytes).orElse(0L),
                !isOpen && segment.isLost(view) ? writeLoss(segment) : SavedSegment.Loss.NONE);
    }

    /**
     * The open transactions are stored as aborted, because a backup has no coordinator to end them.
     */
    private static SavedPartition.Transactions write(TransactionCheckpoint checkpoint) {
        TransactionCheckpoint closed = checkpoint;
        for (TransactionCheckpoint.Open open : checkpoint.open()) {
            closed = closed.ended(open.transaction(), false);
        }
        return new SavedPartition.Transactions(
                closed.aborted().stream().map(PartitionSnapshot::write).toList(), UnknownKeys.NONE);
    }

    private static SavedPartition.Aborted write(TransactionCheckpoint.Aborted one) {
        return new SavedPartition.Aborted(
                one.transaction(), one.first(), one.end(), UnknownKeys.NONE);
    }

    private static SavedSegment.Compacted write(Compacted result, SegmentMetadata segment) {
        return new SavedSegment.Compacted(
                result.generation(),
                result.records(),
                result.tombstones(),
                result.parts().stream()
                        .map(it -> new SavedSegment.Part(it.number(), it.start(), UnknownKeys.NONE))
                        .toList(),
                result.isMergeOnly(),
                segment.size().map(PartitionSnapshot::write),
                UnknownKeys.NONE);
    }

    static SavedSegment.Size write(SegmentSize size) {
        return new SavedSegment.Size(
                size.bytes(), size.oldestMillis(), size.newestMillis(), UnknownKeys.NONE);
    }

    private static SavedPartition.Place write(CursorPosition place) {
        return new SavedPartition.Place(place.segment(), place.offset(), UnknownKeys.NONE);
    }

    private static SavedPartition.Trim write(TrimPoint trim) {
        return new SavedPartition.Trim(
                trim.place().segment(), trim.place().offset(), trim.offset(), UnknownKeys.NONE);
    }

    private static SavedPartition.Producers write(ProducerCheckpoint known) {
        return new SavedPartition.Producers(known.segment(), known.base64(), UnknownKeys.NONE);
    }

    private static SavedPartition.Compaction write(CompactionState passes) {
        return new SavedPartition.Compaction(
                passes.generation(), passes.cleanedOffset(), UnknownKeys.NONE);
    }

    private static SavedSegment.Loss writeLoss(SegmentMetadata segment) {
        return new SavedSegment.Loss(
                true,
                segment.isGivenUp(),
                segment.isGivenUp()
                        ? Optional.of(segment.loss() == Loss.SKIPPED)
                        : Optional.empty(),
                segment.size().map(SegmentSize::newestMillis));
    }

    /**
     * Reads a snapshot whose segments also have the {@code holders} and {@code size} that LOAD
     * returned. A last segment without entries stays open. Any other is sealed, and followed by a
     * new one.
     *
     * @throws RuntimeException if a value is invalid
     */
    static TopicMetadata read(SavedPartition saved, Target target) {
        String name = TopicName.check(saved.name());
        List<SegmentMetadata> segments = segments(saved, target);
        SavedPartition.Settings settings = saved.settings();
        var named = new TreeMap<String, CursorPosition>();
        for (var cursor : saved.namedCursors().entrySet()) {
            named.put(TopicName.checkCursor(cursor.getKey()), place(cursor.getValue(), segments));
        }
        return new TopicMetadata(
                        Partition.of(name).storedName(),
                        saved.id(),
                        segments,
                        place(saved.cursor(), segments),
                        named,
                        ReadRule.of(settings.reads()),
                        BackupLinks.checkedReplicas(name, settings.replicas()),
                        settings.retention().map(PartitionSnapshot::rule),
                        saved.removedCounts(),
                        saved.partitions(),
                        new TreeMap<>(settings.configs()),
                        saved.trim().map(PartitionSnapshot::trimIn),
                        producersIn(saved, segments),
                        saved.compaction().map(passes -> compactionIn(passes, target.nowMillis())),
                        saved.transactions().map(known -> checkpointIn(known, segments)),
                        target.hasSafeguards() ? saved.removedHoles() : 0)
                .withKeys(target.recordsGrowth() ? keysIn(saved, segments) : KeyMetadata.NONE);
    }

    private static KeyMetadata keysIn(SavedPartition saved, List<SegmentMetadata> segments) {
        return KeyMetadata.of(saved.growthEnds())
                .cutAt(segments.get(segments.size() - 1).baseOffset().orElseThrow());
    }

    private static TrimPoint trimIn(SavedPartition.Trim saved) {
        return new TrimPoint(
                saved.topicOffset(), new CursorPosition(saved.segment(), saved.offset()));
    }

    /** A producer numbers its records from 0 in a renamed copy, and they are not duplicates. */
    private static Optional<ProducerCheckpoint> producersIn(
            SavedPartition saved, List<SegmentMetadata> segments) {
        int lastSealed = segments.get(segments.size() - 1).number() - 1;
        if (saved.isRenamed() && lastSealed > 0) {
            return Optional.of(
                    ProducerCheckpoint.of(
                            lastSealed, ProducerHistoryFormat.encode(ProducerHistory.NONE)));
        }
        return saved.producers()
                .map(known -> new ProducerCheckpoint(known.segment(), known.base64()))
                .map(known -> restoredBefore(lastSealed + 1, known));
    }

    private static ProducerCheckpoint restoredBefore(int segment, ProducerCheckpoint saved) {
        ProducerHistory history = ProducerHistoryFormat.decode(saved.bytes());
        return ProducerCheckpoint.of(
                saved.segment(), ProducerHistoryFormat.encode(history.restoredBefore(segment)));
    }

    /** Covers every segment but the open one, whether that is new or was empty in the backup. */
    private static TransactionCheckpoint checkpointIn(
            SavedPartition.Transactions saved, List<SegmentMetadata> segments) {
        int open = segments.get(segments.size() - 1).number();
        var aborted = new ArrayList<TransactionCheckpoint.Aborted>();
        for (SavedPartition.Aborted one : saved.aborted()) {
            aborted.add(
                    new TransactionCheckpoint.Aborted(
                            one.transaction(),
                            one.firstSegment(),
                            Math.min(open, one.endSegment())));
        }
        return new TransactionCheckpoint(open - 1, List.of(), aborted);
    }

    private static CompactionState compactionIn(SavedPartition.Compaction saved, long nowMillis) {
        long cleaned = saved.cleanedOffset();
        return new CompactionState(
                saved.generation(),
                false,
                cleaned,
                cleaned == 0 ? List.of() : List.of(new CompactionState.Mark(cleaned, nowMillis)));
    }

    private static Compacted compactedIn(SavedSegment.Compacted saved, Target target) {
        return new Compacted(
                saved.generation(),
                saved.records(),
                saved.tombstones(),
                saved.parts().stream()
                        .map(part -> new Compacted.Part(part.number(), part.start()))
                        .toList(),
                saved.isMergeOnly() && target.hasSafeguards());
    }

    static RetentionRule rule(String word) {
        Retention rule = Retention.parse(word).orElseThrow();
        return new RetentionRule(rule.ageMillis(), rule.bytes(), rule.entries(), rule.unread());
    }

    /** A cursor can be beyond the end of a segment that was lost before it was sealed. */
    private static CursorPosition place(
            SavedPartition.Place saved, List<SegmentMetadata> segments) {
        var place = new CursorPosition(saved.segment(), saved.offset());
        for (SegmentMetadata segment : segments) {
            place = place.within(segment.number(), segment.count().orElse(Long.MAX_VALUE));
        }
        return place;
    }

    private static List<SegmentMetadata> segments(SavedPartition snapshot, Target target) {
        if (snapshot.segments().isEmpty()) {
            throw new IllegalArgumentException("a partition without segments");
        }
        var segments = new ArrayList<SegmentMetadata>();
        long base = snapshot.baseOffset();
        for (SavedSegment saved : snapshot.segments()) {
            SegmentMetadata sealed = sealed(saved, base, target);
            segments.add(target.givesUp() ? sealed.withLoss(lossOf(saved.loss())) : sealed);
            base = sealed.endOffset().orElseThrow();
        }
        SegmentMetadata last = segments.get(segments.size() - 1);
        int step = last.isSealedEmpty() && last.compacted().isEmpty() ? 0 : 1;
        if (step == 0) {
            segments.remove(segments.size() - 1);
        }
        // The metadata fills in the stores when the restore finishes.
        segments.add(
                new SegmentMetadata(
                        last.parts().get(last.parts().size() - 1).number() + step,
                        OptionalLong.of(base),
                        SegmentState.OPEN,
                        last.epoch() + step,
                        target.next().leader(),
                        "",
                        0,
                        target.next().replicas(),
                        OptionalLong.empty()));
        return segments;
    }

    private static Loss lossOf(SavedSegment.Loss saved) {
        if (!saved.isLost()) {
            return Loss.NONE;
        }
        return saved.isSkipped().orElse(false) ? Loss.SKIPPED : Loss.GIVEN_UP;
    }

    private static SegmentMetadata sealed(SavedSegment saved, long base, Target target) {
        int number = saved.number();
        long count = saved.count();
        if (number < 1 || count < 0 || base < 0) {
            throw new IllegalArgumentException(
                    "invalid segment %d with %d entries from offset %d"
                            .formatted(number, count, base));
        }
        List<Replica> holders =
                count == 0 || saved.isLost()
                        ? List.of(NOWHERE)
                        : saved.holders().stream()
                                .map(one -> new Replica(one.node(), one.store()))
                                .toList();
        if (holders.isEmpty()) {
            throw new IllegalArgumentException(
                    "segment %d has entries but no holders".formatted(number));
        }
        Optional<SegmentSize> size =
                count == 0
                        ? Optional.of(SegmentSize.EMPTY)
                        : saved.compacted()
                                .map(SavedSegment.Compacted::size)
                                .orElse(saved.size().value())
                                .map(one -> sizeIn(one, count));
        return new SegmentMetadata(
                number,
                OptionalLong.of(base),
                SegmentState.SEALED,
                saved.epoch(),
                holders.get(0).node(),
                holders.get(0).storeId(),
                0,
                holders.stream().map(Replica::node).toList(),
                OptionalLong.of(count),
                holders.stream().map(Replica::storeId).toList(),
                size,
                false,
                Loss.NONE,
                saved.compacted().map(result -> compactedIn(result, target)));
    }

    private static SegmentSize sizeIn(SavedSegment.Size saved, long count) {
        return new SegmentSize(count, saved.bytes(), saved.oldestMillis(), saved.newestMillis());
    }
}
