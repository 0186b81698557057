package io.walrus.internal.backup;

import io.walrus.internal.JsonDocument;
import io.walrus.internal.JsonDocument.UnknownKeys;
import io.walrus.internal.PartitionGrowth;
import io.walrus.internal.report.GrowthReport;
import io.walrus.protocol.BackupCommand;
import io.walrus.report.ReportJson.OmitEmpty;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The metadata of a partition, as {@link BackupCommand.Snapshot} returns it, a manifest stores it,
 * and {@link RestoreStep.Stage} restores it.
 *
 * @param partitions the number of partitions of its topic
 * @param baseOffset the topic offset of the first segment
 * @param isRenamed whether the restore command has given the topic another name
 * @param featureLevel the level that a cluster needs to understand the entries, or 0 if the other
 *     keys imply it. Releases before 0.7.0 only preserve it
 * @param growthEnds the partition's entry in {@link GrowthReport#growthEnds}
 */
public record SavedPartition(
        String name,
        long id,
        int partitions,
        Settings settings,
        long baseOffset,
        List<Long> removedCounts,
        Place cursor,
        Map<String, Place> namedCursors,
        List<SavedSegment> segments,
        @OmitEmpty long removedHoles,
        Optional<Trim> trim,
        Optional<Producers> producers,
        Optional<Compaction> compaction,
        Optional<Transactions> transactions,
        @OmitEmpty boolean isRenamed,
        @OmitEmpty int featureLevel,
        @OmitEmpty Map<Integer, Long> growthEnds,
        UnknownKeys unknown)
        implements JsonDocument {

    /**
     * The settings that all partitions of a topic share.
     *
     * @param replicas 0 for the cluster's default
     * @param retention empty for the cluster's default
     */
    public record Settings(
            String reads,
            int replicas,
            Map<String, String> configs,
            Optional<String> retention,
            UnknownKeys unknown)
            implements JsonDocument {
        public Settings withConfig(String key, String value) {
            var changed = new LinkedHashMap<>(configs);
            changed.put(key, value);
            return new Settings(reads, replicas, changed, retention, unknown);
        }

        public Settings withRetention(String rule) {
            return new Settings(reads, replicas, configs, Optional.of(rule), unknown);
        }
    }

    /** The place of a cursor. */
    public record Place(int segment, long offset, UnknownKeys unknown) implements JsonDocument {}

    /** The first entry that was not trimmed. */
    public record Trim(int segment, long offset, long topicOffset, UnknownKeys unknown)
            implements JsonDocument {}

    /** The encoded history of the producers, up to the end of a segment. */
    public record Producers(int segment, String base64, UnknownKeys unknown)
            implements JsonDocument {}

    /** The latest compaction pass that has begun, and how far the partition is cleaned. */
    public record Compaction(long generation, long cleanedOffset, UnknownKeys unknown)
            implements JsonDocument {}

    /** The transactions that were aborted or still open. */
    public record Transactions(List<Aborted> aborted, UnknownKeys unknown)
            implements JsonDocument {}

    /** A transaction whose records in this half-open range of segments are hidden. */
    public record Aborted(long transaction, int firstSegment, int endSegment, UnknownKeys unknown)
            implements JsonDocument.Tuple {}

    public SavedPartition withIdentity(String name, long id, boolean isRenamed) {
        return with(name, id, isRenamed, partitions, settings, baseOffset, segments);
    }

    public SavedPartition withTopic(int partitions, Settings settings) {
        return with(name, id, isRenamed, partitions, settings, baseOffset, segments);
    }

    public SavedPartition withSegments(long baseOffset, List<SavedSegment> segments) {
        return with(name, id, isRenamed, partitions, settings, baseOffset, segments);
    }

    private SavedPartition with(
            String name,
            long id,
            boolean isRenamed,
            int partitions,
            Settings settings,
            long baseOffset,
            List<SavedSegment> segments) {
        return new SavedPartition(
                name,
                id,
                partitions,
                settings,
                baseOffset,
                removedCounts,
                cursor,
                namedCursors,
                segments,
                removedHoles,
                trim,
                producers,
                compaction,
                transactions,
                isRenamed,
                featureLevel,
                PartitionGrowth.endsAfter(growthEnds, this.partitions, partitions),
                unknown);
    }
}
