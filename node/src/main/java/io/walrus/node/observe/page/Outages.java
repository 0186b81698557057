package io.walrus.node.observe.page;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentPart;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.observe.status.NodeStatus;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds the node that keeps a request from being answered. That is often not the node that was
 * asked: a live leader cannot report its offsets while an earlier segment waits for a dead node.
 *
 * @param live the nodes that the metadata leader counts as alive, which excludes draining ones
 */
record Outages(ClusterMetadata view, Set<Integer> live, boolean hasMetadataLeader) {

    static Outages of(NodeStatus status) {
        return new Outages(status.view(), status.liveNodes(), status.raft().leader() != 0);
    }

    /** Explains why the leader of a partition cannot answer, if the metadata shows a cause. */
    Optional<String> atLeader(String storedName) {
        if (!hasMetadataLeader) {
            return Optional.of("the cluster has no metadata leader");
        }
        return view.topic(storedName).flatMap(this::atLeader);
    }

    private Optional<String> atLeader(TopicMetadata partition) {
        int leader = partition.lastSegment().leaderNode();
        if (!live.contains(leader)) {
            return Optional.of(
                    (partition.isInternal() ? "the coordinator is " : "the leader is ")
                            + down(List.of(leader)));
        }
        return partition.segments().stream()
                .filter(segment -> segment.state() == SegmentState.SEALING)
                .findFirst()
                .map(segment -> sealing(partition, segment));
    }

    private String sealing(TopicMetadata partition, SegmentMetadata segment) {
        String name =
                "segment %d%s"
                        .formatted(
                                segment.number(),
                                switch (partition.kind()) {
                                    case USER -> "";
                                    case GROUP_STATE, KAFKA_OFFSETS -> " of the group's state";
                                    case TRANSACTIONS -> " of the state of transactions";
                                    case CURSORS -> " of the commits of named cursors";
                                });
        if (segment.isMissing(view)) {
            return name + " is missing";
        }
        List<Integer> holders =
                segment.isReplicated() ? segment.holders(view) : List.of(segment.leaderNode());
        List<Integer> absent = holders.stream().filter(node -> !live.contains(node)).toList();
        return absent.isEmpty() || 2 * absent.size() < holders.size()
                ? name + " is still being sealed"
                : name + " cannot be sealed without " + down(absent);
    }

    /** Explains why a segment cannot be read, if the metadata shows a cause. */
    Optional<String> inSegment(String storedName, int number) {
        Optional<SegmentMetadata> sealed =
                view.topic(storedName)
                        .flatMap(partition -> partition.partFrom(number))
                        .filter(part -> part.number() == number)
                        .map(SegmentPart::segment)
                        .filter(segment -> segment.state() == SegmentState.SEALED);
        if (sealed.isEmpty() || !hasMetadataLeader) {
            return atLeader(storedName);
        }
        List<Integer> holders = sealed.get().holders(view);
        return holders.isEmpty()
                        || sealed.get().isUploaded()
                        || holders.stream().anyMatch(live::contains)
                ? Optional.empty()
                : Optional.of(
                        "segment %d is only on %s".formatted(sealed.get().number(), down(holders)));
    }

    private String down(List<Integer> nodes) {
        String ids = nodes.stream().sorted().map(String::valueOf).collect(Collectors.joining(", "));
        String state = nodes.stream().anyMatch(view::isDraining) ? "down or draining" : "down";
        return (nodes.size() == 1 ? "node %s, which is %s" : "nodes %s, which are %s")
                .formatted(ids, state);
    }
}
