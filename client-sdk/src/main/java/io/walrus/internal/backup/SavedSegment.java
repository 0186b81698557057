package io.walrus.internal.backup;

import io.walrus.internal.JsonDocument;
import io.walrus.internal.JsonDocument.NullableKey;
import io.walrus.internal.JsonDocument.UnknownKeys;
import io.walrus.report.ReportJson;
import io.walrus.report.ReportJson.OmitEmpty;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/**
 * One segment of a {@link SavedPartition}.
 *
 * @param count the number of offsets, including holes
 * @param remoteBytes the size of its objects in the cluster's store, or 0 if it had none
 * @param wasCompressed whether the cluster stored it compressed, whatever the topic's setting was
 *     by then. The backup command adds this.
 * @param holders the replicas from the {@link LoadReply}, which the restore command adds
 * @param size the size from the same reply
 */
public record SavedSegment(
        int number,
        long epoch,
        long count,
        Optional<Compacted> compacted,
        @OmitEmpty long remoteBytes,
        Loss loss,
        @ReportJson.Key("compressed") Optional<Boolean> wasCompressed,
        @OmitEmpty List<Holder> holders,
        NullableKey<Size> size,
        UnknownKeys unknown)
        implements JsonDocument {

    /**
     * The result of compacting or merging segments.
     *
     * @param size included because the remaining entries do not show the times of the whole range
     */
    public record Compacted(
            long generation,
            long records,
            long tombstones,
            List<Part> parts,
            @OmitEmpty boolean isMergeOnly,
            Optional<Size> size,
            UnknownKeys unknown)
            implements JsonDocument {
        private Compacted withRecords(long remaining) {
            return new Compacted(
                    generation, remaining, tombstones, parts, isMergeOnly, size, unknown);
        }
    }

    /** An original segment, and the offset at which it starts in the merged one. */
    public record Part(int number, long start, UnknownKeys unknown) implements JsonDocument.Tuple {}

    /**
     * Describes a segment whose entries the cluster has lost.
     *
     * @param isGivenUp whether an operator has accepted the loss
     * @param isSkipped whether readers skip the segment; present only if it is given up
     * @param newestMillis lets a backup check that the entries which it already has are this
     *     segment's
     */
    public record Loss(
            @OmitEmpty boolean isLost,
            @OmitEmpty boolean isGivenUp,
            Optional<Boolean> isSkipped,
            Optional<Long> newestMillis)
            implements JsonDocument, ReportJson.Inline {
        public static final Loss NONE = new Loss(false, false, Optional.empty(), Optional.empty());
    }

    /** The bytes of the entries, and the range of their times. */
    public record Size(long bytes, long oldestMillis, long newestMillis, UnknownKeys unknown)
            implements JsonDocument {}

    /** A node that has loaded the segment, with the id of its store. */
    public record Holder(int node, String store, UnknownKeys unknown) implements JsonDocument {}

    /** Creates a segment as a node reports it. */
    public SavedSegment(
            int number,
            long epoch,
            long count,
            Optional<Compacted> compacted,
            long remoteBytes,
            Loss loss) {
        this(
                number,
                epoch,
                count,
                compacted,
                remoteBytes,
                loss,
                Optional.empty(),
                List.of(),
                NullableKey.missing(),
                UnknownKeys.NONE);
    }

    public boolean isLost() {
        return loss.isLost();
    }

    public boolean isCompacted() {
        return compacted.isPresent();
    }

    /** Returns whether a pass may have removed records by key, and not merely merged segments. */
    public boolean mayHaveLostKeys() {
        return compacted.filter(result -> !result.isMergeOnly()).isPresent();
    }

    /** Returns 0 unless the segment is compacted. */
    public long generation() {
        return compacted.map(Compacted::generation).orElse(0L);
    }

    /** Returns the number of entries that a copy must have. */
    public long entries() {
        return compacted.map(Compacted::records).orElse(count);
    }

    /** Returns the number of original segments whose places it has. */
    public int parts() {
        return compacted.map(result -> result.parts().size()).orElse(1);
    }

    /** Returns the offsets at which the original segments begin. */
    public NavigableSet<Long> partStarts() {
        var starts = new TreeSet<>(List.of(0L));
        compacted.ifPresent(result -> result.parts().forEach(part -> starts.add(part.start())));
        return starts;
    }

    /** Changes the number of entries of a segment that is merged or compacted. */
    public SavedSegment withEntries(long entries) {
        return with(Optional.of(compacted.orElseThrow().withRecords(entries)), loss, wasCompressed);
    }

    public SavedSegment withoutLoss() {
        return with(compacted, Loss.NONE, wasCompressed);
    }

    public SavedSegment withCompression(boolean isCompressed) {
        return with(compacted, loss, Optional.of(isCompressed));
    }

    /** Adds what the nodes need to stage the segment. */
    public SavedSegment loadedAs(LoadReply reply) {
        return new SavedSegment(
                number,
                epoch,
                count,
                compacted,
                remoteBytes,
                loss,
                wasCompressed,
                reply.holders(),
                NullableKey.of(reply.size().value()),
                unknown);
    }

    private SavedSegment with(
            Optional<Compacted> compacted, Loss loss, Optional<Boolean> wasCompressed) {
        return new SavedSegment(
                number,
                epoch,
                count,
                compacted,
                remoteBytes,
                loss,
                wasCompressed,
                holders,
                size,
                unknown);
    }
}
