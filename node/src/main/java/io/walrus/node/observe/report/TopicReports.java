package io.walrus.node.observe.report;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.observe.ClientTopics;
import io.walrus.node.observe.status.LiveReplicas;
import io.walrus.node.observe.status.NodeStatus;
import io.walrus.report.ReportJson.Inline;
import io.walrus.report.ReportJson.OmitEmpty;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Topics as JSON: in short, with their newest segments, or with all of them. */
public final class TopicReports {

    /** A live picture shows this many segments of a topic. */
    private static final int RECENT_MAX = 100;

    /** The report of a topic describes this many of its partitions. */
    private static final int PARTITIONS_MAX = 100;

    /** A topic with several partitions. */
    private record Sum(
            String name,
            int partitions,
            long segmentCount,
            boolean isOpen,
            long sealedEntries,
            String retention,
            @OmitEmpty List<Segment> openSegments,
            @OmitEmpty List<Single> partitionDetails)
            implements Inline {}

    /** A partition. {@code partitions} is 1 if it stands for its whole topic, and otherwise 0. */
    private record Single(
            String name,
            int segmentCount,
            int leader,
            boolean isOpen,
            long sealedEntries,
            Optional<Details> details,
            @OmitEmpty int partitions)
            implements Inline {}

    private record Details(
            long epoch, CursorPosition cursorCheckpoint, List<Segment> segments, String retention)
            implements Inline {}

    private record Segment(
            int number,
            SegmentState state,
            int leader,
            long epoch,
            OptionalLong baseOffset,
            OptionalLong entries,
            List<Integer> replicas,
            int missingReplicas,
            @OmitEmpty long firstOffset,
            @OmitEmpty boolean isUploaded) {}

    private final NodeStatus status;

    public TopicReports(NodeStatus status) {
        this.status = status;
    }

    /** A whole topic, given its partition 0. Only a topic with one partition has one leader. */
    public Record brief(TopicMetadata topic) {
        return topic.partitions() == 1
                ? single(topic, 0, 1)
                : sum(partitionsOf(topic), List.of(), List.of());
    }

    /** A whole topic with its newest segments, or with the open segments of its partitions. */
    public Record recent(TopicMetadata topic) {
        if (topic.partitions() == 1) {
            return single(topic, RECENT_MAX, 1);
        }
        List<TopicMetadata> partitions = partitionsOf(topic);
        var live = new LiveReplicas(status.view(), status);
        var open = partitions.stream().map(one -> segment(one, one.lastSegment(), live));
        return sum(partitions, open.limit(PARTITIONS_MAX).toList(), List.of());
    }

    /** A whole topic with all its segments, or with the newest segments of its partitions. */
    public Record full(TopicMetadata topic) {
        if (topic.partitions() == 1) {
            return single(topic, Integer.MAX_VALUE, 1);
        }
        List<TopicMetadata> partitions = partitionsOf(topic);
        var details = partitions.stream().map(partition -> single(partition, RECENT_MAX, 0));
        return sum(partitions, List.of(), details.limit(PARTITIONS_MAX).toList());
    }

    public Record fullPartition(TopicMetadata partition) {
        return single(partition, Integer.MAX_VALUE, 0);
    }

    /** The topic may have been deleted since the caller found it. */
    private List<TopicMetadata> partitionsOf(TopicMetadata topic) {
        List<TopicMetadata> partitions = status.view().partitionsOf(topic.name());
        return partitions.isEmpty() ? List.of(topic) : partitions;
    }

    private Sum sum(List<TopicMetadata> partitions, List<Segment> open, List<Single> details) {
        return new Sum(
                partitions.get(0).name(),
                partitions.size(),
                partitions.stream().mapToLong(partition -> partition.segments().size()).sum(),
                partitions.stream().allMatch(TopicReports::isOpen),
                partitions.stream().mapToLong(TopicReports::sealedEntries).sum(),
                status.view().retentionOf(partitions.get(0)).word(),
                open,
                details);
    }

    private Single single(TopicMetadata partition, int segmentsMax, int partitions) {
        return new Single(
                ClientTopics.nameOf(partition),
                partition.segments().size(),
                partition.lastSegment().leaderNode(),
                isOpen(partition),
                sealedEntries(partition),
                segmentsMax == 0 ? Optional.empty() : Optional.of(details(partition, segmentsMax)),
                partitions);
    }

    private static boolean isOpen(TopicMetadata partition) {
        return partition.lastSegment().state() == SegmentState.OPEN;
    }

    public static long sealedEntries(TopicMetadata partition) {
        return Math.max(
                0,
                partition.sealedEndOffset()
                        - partition.startOffset()
                        - ClientTopics.holesIn(partition));
    }

    private Details details(TopicMetadata topic, int segmentsMax) {
        ClusterMetadata view = status.view();
        var live = new LiveReplicas(view, status);
        int size = topic.segments().size();
        List<Segment> newest =
                topic.segments().subList(Math.max(0, size - segmentsMax), size).stream()
                        .map(segment -> segment(topic, segment, live))
                        .toList();
        return new Details(topic.epoch(), topic.cursor(), newest, view.retentionOf(topic).word());
    }

    /** The count of an open segment is known to its leader only; elsewhere the key is missing. */
    private Segment segment(TopicMetadata topic, SegmentMetadata segment, LiveReplicas live) {
        CursorPosition beginning = topic.beginning();
        return new Segment(
                segment.number(),
                segment.state(),
                segment.leaderNode(),
                segment.epoch(),
                segment.baseOffset(),
                segment.count().isPresent()
                        ? OptionalLong.of(segment.records())
                        : status.readableCount(topic, segment),
                segment.holders(status.view()).stream().sorted().toList(),
                live.missing(topic, segment),
                beginning.segment() == segment.number() ? beginning.offset() : 0,
                segment.isUploaded());
    }
}
