package io.walrus.node.observe.report;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.observe.ClientTopics;
import io.walrus.node.observe.status.LiveReplicas;
import io.walrus.node.observe.status.NodeStatus;
import java.util.List;
import java.util.Locale;

/** Topics as JSON: in short, with their newest segments, or with all of them. */
public final class TopicReports {

    /** A live picture shows this many segments of a topic. */
    private static final int RECENT_MAX = 100;

    /** The report of a topic describes this many of its partitions. */
    private static final int PARTITIONS_MAX = 100;

    private final NodeStatus status;

    public TopicReports(NodeStatus status) {
        this.status = status;
    }

    /** A whole topic, given its partition 0. Only a topic with one partition has one leader. */
    public ObjectNode brief(TopicMetadata topic) {
        return topic.partitions() == 1
                ? briefPartition(topic).put("partitions", 1)
                : sum(partitionsOf(topic));
    }

    /** A whole topic with its newest segments, or with the open segments of its partitions. */
    public ObjectNode recent(TopicMetadata topic) {
        if (topic.partitions() == 1) {
            return recentPartition(topic).put("partitions", 1);
        }
        List<TopicMetadata> partitions = partitionsOf(topic);
        ObjectNode row = sum(partitions);
        ArrayNode open = row.putArray("openSegments");
        var live = new LiveReplicas(status.view(), status);
        partitions.stream()
                .limit(PARTITIONS_MAX)
                .forEach(partition -> open.add(segment(partition, partition.lastSegment(), live)));
        return row;
    }

    /** A whole topic with all its segments, or with the newest segments of its partitions. */
    public ObjectNode full(TopicMetadata topic) {
        if (topic.partitions() == 1) {
            return fullPartition(topic).put("partitions", 1);
        }
        List<TopicMetadata> partitions = partitionsOf(topic);
        ObjectNode row = sum(partitions);
        ArrayNode details = row.putArray("partitionDetails");
        partitions.stream()
                .limit(PARTITIONS_MAX)
                .forEach(partition -> details.add(recentPartition(partition)));
        return row;
    }

    public ObjectNode fullPartition(TopicMetadata partition) {
        return with(partition, partition.segments());
    }

    /** The topic may have been deleted since the caller found it. */
    private List<TopicMetadata> partitionsOf(TopicMetadata topic) {
        List<TopicMetadata> partitions = status.view().partitionsOf(topic.name());
        return partitions.isEmpty() ? List.of(topic) : partitions;
    }

    private ObjectNode sum(List<TopicMetadata> partitions) {
        ObjectNode row = JsonNodeFactory.instance.objectNode();
        row.put("name", partitions.get(0).name());
        row.put("partitions", partitions.size());
        row.put(
                "segmentCount",
                partitions.stream().mapToLong(partition -> partition.segments().size()).sum());
        row.put("open", partitions.stream().allMatch(TopicReports::isOpen));
        row.put("sealedEntries", partitions.stream().mapToLong(TopicReports::sealedEntries).sum());
        row.put("retention", status.view().retentionOf(partitions.get(0)).word());
        return row;
    }

    private static ObjectNode briefPartition(TopicMetadata partition) {
        ObjectNode row = JsonNodeFactory.instance.objectNode();
        row.put("name", ClientTopics.nameOf(partition));
        row.put("segmentCount", partition.segments().size());
        row.put("leader", partition.lastSegment().leaderNode());
        row.put("open", isOpen(partition));
        row.put("sealedEntries", sealedEntries(partition));
        return row;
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

    private ObjectNode recentPartition(TopicMetadata partition) {
        int size = partition.segments().size();
        return with(partition, partition.segments().subList(Math.max(0, size - RECENT_MAX), size));
    }

    private ObjectNode with(TopicMetadata topic, List<SegmentMetadata> segments) {
        ObjectNode row = briefPartition(topic);
        row.put("epoch", topic.epoch());
        row.putObject("cursorCheckpoint")
                .put("segment", topic.cursor().segment())
                .put("offset", topic.cursor().offset());
        ArrayNode list = row.putArray("segments");
        ClusterMetadata view = status.view();
        row.put("retention", view.retentionOf(topic).word());
        var live = new LiveReplicas(view, status);
        segments.forEach(segment -> list.add(segment(topic, segment, live)));
        return row;
    }

    /** The count of an open segment is known to its leader only; elsewhere the key is missing. */
    private ObjectNode segment(TopicMetadata topic, SegmentMetadata segment, LiveReplicas live) {
        ObjectNode row = JsonNodeFactory.instance.objectNode();
        row.put("number", segment.number());
        row.put("state", segment.state().name().toLowerCase(Locale.ROOT));
        row.put("leader", segment.leaderNode());
        row.put("epoch", segment.epoch());
        segment.baseOffset().ifPresent(base -> row.put("baseOffset", base));
        if (segment.count().isPresent()) {
            row.put("entries", segment.records());
        } else {
            status.readableCount(topic, segment).ifPresent(count -> row.put("entries", count));
        }
        segment.holders(status.view()).stream().sorted().forEach(row.putArray("replicas")::add);
        row.put("missingReplicas", live.missing(topic, segment));
        CursorPosition beginning = topic.beginning();
        if (beginning.segment() == segment.number() && beginning.offset() > 0) {
            row.put("firstOffset", beginning.offset());
        }
        return row;
    }
}
