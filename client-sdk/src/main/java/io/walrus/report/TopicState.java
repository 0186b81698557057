package io.walrus.report;

import io.walrus.report.ReportJson.OmitEmpty;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The segments and settings of a partition, which is the reply to {@code STATE}. For a topic with
 * several partitions, it describes partition 0. The maps and lists of segments use segment numbers.
 *
 * @param topicId changes when the topic is deleted and created again
 * @param lastSealedEntryOffset the topic offset after the sealed segments
 * @param openSegmentEntries empty unless the node that answers leads the open segment
 * @param sealedSegments the number of offsets in each sealed segment
 * @param mergedSegments for each run of old segments that is stored as one, the number of the last
 *     by that of the first. The other maps still list each of them, unless the run is folded; see
 *     {@link io.walrus.protocol.Command.State}
 * @param hasMarkers whether the partition has had transactions
 * @param sealingSegments the leader of each segment that is still being sealed
 * @param missingSegments the segments that no member holds, including those that were given up
 * @param reads the delivery rule of the shared cursor
 * @param replicas the nodes that hold each segment
 * @param retention the rule that applies, which {@link io.walrus.protocol.Retention#parse} reads
 * @param retentionOf whose rule that is: {@code topic} or {@code cluster}
 * @param removedHoles how many offsets of the removed segments held no entry
 * @param removedSegments the number of offsets in each recently removed segment
 * @param partitions 0 if the node runs a release without partitions
 * @param compression {@code on} or {@code off}; empty if the node cannot compress
 * @param compaction {@code on}, {@code awaits_opt_in}, or empty
 * @param tiers empty unless the topic is tiered, or still has segments in the object store
 * @param uploadedSegments the segments that are both on nodes and in the object store
 * @param offloadedSegments the segments that are only in the object store. Both lists name only the
 *     first of a merged run
 * @param partitionStates empty unless a whole topic with several partitions was requested
 */
public record TopicState(
        String topic,
        long topicId,
        int currentSegment,
        int leaderNode,
        long lastSealedEntryOffset,
        OptionalLong openSegmentEntries,
        Map<Integer, Long> sealedSegments,
        @OmitEmpty Map<Integer, Compacted> compactedSegments,
        @OmitEmpty Map<Integer, Integer> mergedSegments,
        @OmitEmpty boolean hasMarkers,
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
        @OmitEmpty long removedHoles,
        Map<Integer, Long> removedSegments,
        int partitions,
        int partition,
        long startOffset,
        Start startPlace,
        Map<String, String> settings,
        String compression,
        @OmitEmpty String compaction,
        Optional<Tiers> tiers,
        @OmitEmpty List<Integer> uploadedSegments,
        @OmitEmpty List<Integer> offloadedSegments,
        @OmitEmpty List<Summary> partitionStates) {

    /** What compaction has left of the topic offsets {@code [startOffset, endOffset)}. */
    public record Compacted(long startOffset, long endOffset, long records, long tombstones) {}

    /**
     * Where sealed segments are stored.
     *
     * @param uploads {@code on}, {@code off}, or why the setting has no effect: {@code no_store} or
     *     {@code compacted}
     * @param localBytes the size of one replica of those on the nodes, before compression
     * @param remoteBytes the size of their objects
     * @param pendingSegments how many have yet to be uploaded
     * @param pendingBytes the size of these, before compression
     */
    public record Tiers(
            String uploads,
            long localBytes,
            long remoteBytes,
            long pendingSegments,
            long pendingBytes) {
        /** Adds another partition of the same topic. */
        public Tiers plus(Tiers other) {
            return new Tiers(
                    uploads,
                    localBytes + other.localBytes,
                    remoteBytes + other.remoteBytes,
                    pendingSegments + other.pendingSegments,
                    pendingBytes + other.pendingBytes);
        }
    }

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

    /** A node of an earlier release omits the start, because it cannot remove entries. */
    public TopicState {
        currentSegment = Math.max(1, currentSegment);
        firstSegment = Math.max(1, firstSegment);
        startPlace = startPlace.segment() == 0 ? new Start(firstSegment, 0) : startPlace;
    }

    /** Returns whether compaction is enabled. */
    public boolean isCompacted() {
        return compaction.equals("on");
    }

    /** Returns whether transactions or compaction have left offsets without an entry. */
    public boolean hasHoles() {
        return hasMarkers || !compactedSegments.isEmpty();
    }
}
