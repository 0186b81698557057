package io.walrus.node.operation.backup;

import io.walrus.metadata.Compacted;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Loss;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.ProducerCheckpoint;
import io.walrus.metadata.Replica;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicName;
import io.walrus.metadata.TopicSettings;
import io.walrus.metadata.TransactionCheckpoint;
import io.walrus.metadata.TrimPoint;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.storage.producer.ProducerHistoryFormat;
import io.walrus.node.storage.remote.AttachedStores;
import io.walrus.node.storage.remote.PartitionCatalog;
import io.walrus.node.storage.remote.PartitionCatalog.Row;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Turns another cluster's catalog into a partition whose history is offloaded.
 *
 * <p>Each segment takes the form of an unfolded piece, which carries the outcomes of its own
 * transactions and has no producers to hand over. The other cluster's transaction numbers and
 * producer ids therefore never meet those of this one.
 */
public final class AttachedPartition {
    private AttachedPartition() {}

    /**
     * @param catalog has the topic's new name and settings, and attached keys
     * @param next the placement of the open segment
     * @throws IllegalArgumentException if the catalog is invalid
     */
    static TopicMetadata of(PartitionCatalog catalog, long id, Placement next) {
        PartitionCatalog.Topic topic = catalog.topic();
        if (TopicSettings.isCompacted(topic.settings())) {
            throw new IllegalArgumentException("a compacted topic cannot have objects");
        }
        catalog.copies().forEach(copy -> AttachedStores.check(copy.object().key()));
        var segments = new ArrayList<SegmentMetadata>();
        catalog.rows().forEach(row -> segments.add(sealed(row)));
        SegmentMetadata last = segments.isEmpty() ? null : segments.get(segments.size() - 1);
        int open = last == null ? catalog.start().place().segment() : last.lastNumber() + 1;
        segments.add(
                new SegmentMetadata(
                        open,
                        OptionalLong.of(catalog.endOffset()),
                        SegmentState.OPEN,
                        last == null ? 1 : last.epoch() + 1,
                        next.leader(),
                        "",
                        0,
                        next.replicas(),
                        OptionalLong.empty()));
        CursorPosition start = last == null ? new CursorPosition(open, 0) : catalog.start().place();
        return new TopicMetadata(
                TopicName.ofPartition(topic.name(), catalog.partition()),
                id,
                segments,
                start,
                Collections.emptySortedMap(),
                topic.reads(),
                BackupLinks.checkedReplicas(topic.name(), topic.replicas()),
                Optional.of(topic.retention()),
                List.of(),
                topic.partitions(),
                topic.settings(),
                Optional.of(new TrimPoint(catalog.start().offset(), start))
                        .filter(trim -> trim.offset() > 0),
                producersBefore(open),
                Optional.empty(),
                // Readers expect holes only in a partition that has such a checkpoint.
                catalog.hasTransactions()
                        ? Optional.of(new TransactionCheckpoint(open - 1, List.of(), List.of()))
                        : Optional.empty());
    }

    /** As after a restore, a producer of the original topic may continue at any sequence number. */
    private static Optional<ProducerCheckpoint> producersBefore(int open) {
        return open == 1
                ? Optional.empty()
                : Optional.of(
                        ProducerCheckpoint.of(
                                open - 1,
                                ProducerHistoryFormat.encode(
                                        ProducerHistory.NONE.restoredBefore(open))));
    }

    /** Returns the segment that a row becomes. */
    public static SegmentMetadata sealed(Row row) {
        Replica nowhere = PartitionSnapshot.NOWHERE;
        List<Compacted.Part> whole = List.of(new Compacted.Part(row.number(), 0));
        Optional<Compacted> asPiece =
                row.copy()
                        .map(copy -> new Compacted(1, copy.records(), copy.records(), whole, true));
        return new SegmentMetadata(
                row.number(),
                OptionalLong.of(row.baseOffset()),
                SegmentState.SEALED,
                row.epoch(),
                nowhere.node(),
                nowhere.storeId(),
                0,
                List.of(nowhere.node()),
                OptionalLong.of(row.size().entries()),
                List.of(nowhere.storeId()),
                Optional.of(row.size()),
                false,
                row.isGap() ? Loss.SKIPPED : Loss.NONE,
                row.compacted().or(() -> asPiece),
                row.copy());
    }
}
