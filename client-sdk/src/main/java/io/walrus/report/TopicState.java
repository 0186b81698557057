package io.walrus.report;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The segments and settings of a partition, which is the reply to {@code STATE}. */
public record TopicState(
        String topic,
        long topicId,
        int currentSegment,
        int leaderNode,
        long lastSealedEntryOffset,
        Optional<Long> openSegmentEntries,
        Map<Integer, Long> sealedSegments,
        Optional<Map<Integer, Compacted>> compactedSegments,
        Optional<Boolean> hasMarkers,
        Map<Integer, Integer> segmentLeaders,
        Map<Integer, String> segmentStates,
        Map<Integer, Integer> sealingSegments,
        List<Integer> missingSegments,
        List<Integer> givenUpSegments,
        long epoch,
        String reads,
        int replicasWanted,
        Map<Integer, List<Integer>> replicas,
        Map<Integer, Integer> missingReplicas,
        String retention,
        String retentionOf,
        int firstSegment,
        Optional<Long> removedHoles,
        Map<Integer, Long> removedSegments,
        int partitions,
        int partition,
        long startOffset,
        Start startPlace,
        Map<String, String> settings,
        String compression,
        Optional<String> compaction,
        Optional<List<Summary>> partitionStates) {

    /** What compaction has left of the topic offsets {@code [startOffset, endOffset)}. */
    public record Compacted(long startOffset, long endOffset, long records, long tombstones) {}

    /** The place of the oldest entry that can be read, which is inside a segment after a trim. */
    public record Start(int segment, long offset) {}

    /** The main facts about one partition of a topic that has several. */
    public record Summary(
            int partition,
            long topicId,
            int leaderNode,
            int currentSegment,
            long startOffset,
            long lastSealedEntryOffset,
            List<Integer> missingSegments,
            List<Integer> givenUpSegments) {}
}
