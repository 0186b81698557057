package io.walrus.node.storage.remote;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.Compacted;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FoldCommand;
import io.walrus.metadata.KeyMetadata;
import io.walrus.metadata.ReadRule;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicName;
import io.walrus.metadata.TopicSettings;
import io.walrus.metadata.TrimPoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.stream.Stream;

/**
 * The object from which a partition's uploaded history can be read without its cluster. It names no
 * node, so it does not change when replicas move.
 *
 * @param formerOwners the names under which the cluster, or its original, has used the store
 * @param start the oldest entry that is neither removed nor trimmed
 * @param rows consecutive sealed segments, from that of the start to the last uploaded one
 * @param growthEnds see {@link KeyMetadata}. Releases before 0.7.0 cannot read a catalog that has
 *     any
 */
public record PartitionCatalog(
        String clusterId,
        List<String> formerOwners,
        Topic topic,
        int partition,
        boolean hasTransactions,
        TrimPoint start,
        List<Row> rows,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) SortedMap<Integer, Long> growthEnds) {
    static final Gzipped<PartitionCatalog> FORMAT =
            new Gzipped<>("catalog", PartitionCatalog.class, 64 << 20);

    /**
     * What all partitions of a topic share.
     *
     * @param id the id of the first partition, which is higher in a recreated topic
     */
    public record Topic(
            String name,
            long id,
            int partitions,
            SortedMap<String, String> settings,
            ReadRule reads,
            int replicas,
            RetentionRule retention) {
        public Topic {
            if (!TopicName.isValid(name) || partitions > TopicName.PARTITIONS_MAX) {
                throw new IllegalArgumentException(
                        "expected a valid topic name and at most %d partitions"
                                .formatted(TopicName.PARTITIONS_MAX));
            }
            settings = TopicSettings.checked(settings);
            Objects.requireNonNull(reads, "reads");
            Objects.requireNonNull(retention, "retention");
        }
    }

    /**
     * One segment of the metadata.
     *
     * @param size its entries are the number of offsets, including holes
     * @param copy its object or manifest, with the aborted transactions that have no marker there
     */
    public record Row(
            int number,
            long baseOffset,
            long epoch,
            SegmentSize size,
            Optional<Compacted> compacted,
            Optional<RemoteCopy> copy) {
        public Row {
            if (number < 1 || baseOffset < 0 || size.entries() < 0) {
                throw new IllegalArgumentException(
                        "invalid segment %d with %d entries from offset %d"
                                .formatted(number, size.entries(), baseOffset));
            }
        }

        public long endOffset() {
            return baseOffset + size.entries();
        }

        /** Returns whether the segment has entries that were not uploaded, or were given up. */
        public boolean isGap() {
            return copy.isEmpty() && size.entries() > 0;
        }

        /** Returns this row with its copy {@linkplain RemoteCopy#at at a location}. */
        public Row at(String location) {
            return new Row(
                    number, baseOffset, epoch, size, compacted, copy.map(one -> one.at(location)));
        }

        public Row withoutCopy() {
            return new Row(number, baseOffset, epoch, size, compacted, Optional.empty());
        }

        /**
         * Returns a row for each piece of this folded one. Each includes the empty segments after
         * it.
         */
        public List<Row> unfolded(Manifest manifest) {
            List<Manifest.Piece> pieces = manifest.pieces();
            var rows = new ArrayList<Row>();
            for (int at = 0; at < pieces.size(); at++) {
                int end = at + 1 < pieces.size() ? pieces.get(at + 1).number() : Integer.MAX_VALUE;
                rows.add(ofPiece(pieces.get(at), end));
            }
            return rows;
        }

        private Row ofPiece(Manifest.Piece piece, int endNumber) {
            Compacted folded = compacted.orElseThrow();
            List<Compacted.Part> parts =
                    folded.parts().stream()
                            .filter(
                                    part ->
                                            piece.number() <= part.number()
                                                    && part.number() < endNumber)
                            .map(
                                    part ->
                                            new Compacted.Part(
                                                    part.number(), part.start() - piece.start()))
                            .toList();
            long records = piece.copy().records();
            return new Row(
                    piece.number(),
                    baseOffset + piece.start(),
                    epoch,
                    piece.size(),
                    Optional.of(new Compacted(folded.generation(), records, records, parts, true)),
                    Optional.of(piece.copy()));
        }
    }

    public PartitionCatalog {
        Objects.requireNonNull(clusterId, "clusterId");
        Objects.requireNonNull(start, "start");
        formerOwners = List.copyOf(formerOwners);
        rows = List.copyOf(rows);
        if (partition < 0 || partition >= topic.partitions()) {
            throw new IllegalArgumentException(
                    "expected one of %d partitions, got %d"
                            .formatted(topic.partitions(), partition));
        }
    }

    /** Describes a partition of a cluster that has an object store. */
    public static PartitionCatalog of(ClusterMetadata view, TopicMetadata partition) {
        var start = new TrimPoint(partition.startOffset(), partition.beginning());
        var topic =
                new Topic(
                        partition.topicName(),
                        view.topic(partition.topicName()).orElseThrow().id(),
                        partition.partitions(),
                        partition.settings(),
                        partition.reads(),
                        partition.replicas(),
                        view.retentionOf(partition));
        return new PartitionCatalog(
                        view.clusterId(),
                        view.tiering().orElseThrow().formerOwners(),
                        topic,
                        partition.partition(),
                        partition.transactions().isPresent(),
                        start,
                        rowsOf(partition),
                        partition.keys().growthEnds())
                .withoutTrimmedRows();
    }

    private static List<Row> rowsOf(TopicMetadata partition) {
        List<SegmentMetadata> segments = partition.segments();
        int end = segments.size();
        while (end > 0 && segments.get(end - 1).remote().isEmpty()) {
            end--;
        }
        return segments.stream().limit(end).map(segment -> rowOf(partition, segment)).toList();
    }

    private static Row rowOf(TopicMetadata partition, SegmentMetadata segment) {
        return new Row(
                segment.number(),
                segment.baseOffset().orElseThrow(),
                segment.epoch(),
                Manifest.sizeOf(segment),
                segment.compacted(),
                segment.remote()
                        .filter(copy -> !segment.isGivenUp())
                        .map(copy -> FoldCommand.Fold.copyOf(partition, segment)));
    }

    /** Returns the topic offset after the last uploaded entry. */
    public long endOffset() {
        return rows.isEmpty() ? start.offset() : rows.get(rows.size() - 1).endOffset();
    }

    public Stream<RemoteCopy> copies() {
        return rows.stream().flatMap(row -> row.copy().stream());
    }

    /** Returns this catalog with other rows. */
    public PartitionCatalog withRows(List<Row> others) {
        return new PartitionCatalog(
                clusterId,
                formerOwners,
                topic,
                partition,
                hasTransactions,
                start,
                others,
                growthEnds);
    }

    /**
     * Drops the rows that end before the start, and moves the start into the first that remains.
     */
    public PartitionCatalog withoutTrimmedRows() {
        List<Row> kept = rows.stream().dropWhile(row -> row.endOffset() <= start.offset()).toList();
        TrimPoint first =
                kept.isEmpty() || kept.get(0).baseOffset() < start.offset()
                        ? start
                        : new TrimPoint(
                                kept.get(0).baseOffset(),
                                new CursorPosition(kept.get(0).number(), 0));
        return new PartitionCatalog(
                clusterId,
                formerOwners,
                topic,
                partition,
                hasTransactions,
                first,
                kept,
                growthEnds);
    }

    public byte[] encode() throws IOException {
        return FORMAT.encode(this);
    }

    /** Returns empty if the bytes are damaged, or from a newer release. */
    public static Optional<PartitionCatalog> decode(byte[] bytes) {
        return FORMAT.decode(bytes);
    }
}
