package io.walrus.node.observe.event;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.observe.ClientTopics;
import java.util.Collection;
import java.util.Optional;

/** Tells in words what happened between two views of the cluster. Pure but for its sink. */
final class ViewChanges {

    /** Takes what happened. */
    @FunctionalInterface
    interface Sink {
        void happened(String kind, String topic, int segments, String what);
    }

    private ViewChanges() {}

    /**
     * @param names includes every topic that differs
     */
    static void between(
            ClusterMetadata before, ClusterMetadata after, Collection<String> names, Sink sink) {
        nodes(before, after, sink);
        for (String name : names) {
            TopicMetadata topic = after.topics().get(name);
            TopicMetadata old = before.topics().get(name);
            if (topic == null || old == topic || topic.isInternal()) {
                continue;
            }
            if (old == null || old.id() != topic.id()) {
                created(topic, sink);
                segments(Optional.empty(), topic, sink);
            } else {
                segments(Optional.of(old), topic, sink);
                removed(old, topic, sink);
                grown(old, topic, sink);
            }
        }
        names.stream()
                .flatMap(name -> before.topic(name).stream())
                .filter(old -> old.partition() == 0 && !old.isInternal())
                .map(TopicMetadata::name)
                .filter(name -> !after.topics().containsKey(name))
                .forEach(name -> sink.happened("topic", name, 0, "topic deleted"));
    }

    /** A topic is one event, however many partitions it has. */
    private static void created(TopicMetadata topic, Sink sink) {
        if (topic.partition() == 0) {
            sink.happened(
                    "topic",
                    topic.name(),
                    1,
                    topic.partitions() > 1
                            ? "topic created with %d partitions".formatted(topic.partitions())
                            : "topic created with node %d as its leader"
                                    .formatted(topic.segments().get(0).leaderNode()));
        }
    }

    private static void grown(TopicMetadata old, TopicMetadata topic, Sink sink) {
        if (topic.partition() == 0 && topic.partitions() > old.partitions()) {
            sink.happened(
                    "topic",
                    topic.name(),
                    0,
                    "the number of partitions grew from %d to %d"
                            .formatted(old.partitions(), topic.partitions()));
        }
    }

    private static void nodes(ClusterMetadata before, ClusterMetadata after, Sink sink) {
        for (NodeMetadata node : after.nodes().values()) {
            NodeMetadata old = before.nodes().get(node.id());
            if (old == null) {
                sink.happened("joined", "", 0, "node %d joined".formatted(node.id()));
            } else if (!old.storeId().equals(node.storeId())) {
                sink.happened(
                        "joined",
                        "",
                        0,
                        "node %d rejoined with a different data directory".formatted(node.id()));
            } else if (old.boot() != node.boot()) {
                sink.happened("restarted", "", 0, "node %d restarted".formatted(node.id()));
            }
        }
        for (NodeMetadata node : before.nodes().values()) {
            if (!after.nodes().containsKey(node.id())) {
                sink.happened("left", "", 0, "node %d left".formatted(node.id()));
            }
        }
    }

    private static void removed(TopicMetadata old, TopicMetadata topic, Sink sink) {
        int first = topic.firstSegment().number();
        int before = old.firstSegment().number();
        if (first > before) {
            String range =
                    first - before == 1
                            ? "segment " + before
                            : "segments %d to %d".formatted(before, first - 1);
            String text =
                    "retention removed %s; the topic now starts at segment %d"
                            .formatted(range, first);
            sink.happened("retention", ClientTopics.nameOf(topic), 0, text);
        }
    }

    private static void segments(Optional<TopicMetadata> old, TopicMetadata topic, Sink sink) {
        for (SegmentMetadata segment : topic.segments()) {
            // Unfolding brings back segments that were sealed long ago.
            if (segment.isOffloaded()) {
                continue;
            }
            SegmentState was =
                    old.flatMap(before -> before.segment(segment.number()))
                            .map(SegmentMetadata::state)
                            .orElse(SegmentState.OPEN);
            if (was != segment.state()) {
                segment(was, segment, topic, sink);
            }
        }
    }

    private static void segment(
            SegmentState was, SegmentMetadata segment, TopicMetadata topic, Sink sink) {
        int opened = Math.min(segment.number() + 1, topic.lastSegment().number());
        String next =
                topic.segment(segment.number() + 1)
                        .map(
                                s ->
                                        "segment %d is open on node %d"
                                                .formatted(s.number(), s.leaderNode()))
                        .orElse("no next segment yet");
        if (segment.state() == SegmentState.SEALING) {
            sink.happened(
                    "failover",
                    ClientTopics.nameOf(topic),
                    opened,
                    "node %d stopped responding and lost the leadership of segment %d; %s"
                            .formatted(segment.leaderNode(), segment.number(), next));
        } else if (was == SegmentState.SEALING) {
            sink.happened(
                    "sealed",
                    ClientTopics.nameOf(topic),
                    0,
                    "node %d reported the entry count of segment %d: %d"
                            .formatted(
                                    segment.leaderNode(),
                                    segment.number(),
                                    segment.count().orElse(0)));
        } else {
            sink.happened(
                    "rollover",
                    ClientTopics.nameOf(topic),
                    opened,
                    "node %d sealed segment %d at %d entries; %s"
                            .formatted(
                                    segment.leaderNode(),
                                    segment.number(),
                                    segment.count().orElse(0),
                                    next));
        }
    }
}
