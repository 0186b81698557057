package io.walrus.node.observe.report;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.NodeTraits;
import io.walrus.metadata.raft.RaftStatus;
import io.walrus.node.observe.status.NodeStatus;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The members and how the metadata group stands, as JSON. */
public record ClusterReport(String id, long version, Raft raft, List<Member> nodes) {

    record Raft(String role, long term, int leader, long lastIndex, long appliedIndex) {}

    record Member(
            int id,
            String clientAddress,
            String raftAddress,
            boolean isLive,
            boolean isDraining,
            boolean isVoter,
            String zone,
            boolean isNearlyFull,
            long boot,
            long segmentsLed,
            Optional<Long> replicatedIndex) {}

    public record Members(Leader raft, List<Presence> nodes) {}

    record Leader(int leader) {}

    record Presence(int id, boolean isLive, boolean isDraining) {}

    public static ClusterReport of(NodeStatus status) {
        ClusterMetadata view = status.view();
        RaftStatus raft = status.raft();
        return new ClusterReport(
                view.clusterId(),
                view.version(),
                new Raft(
                        raft.role(),
                        raft.term(),
                        raft.leader(),
                        raft.lastLogIndex(),
                        raft.lastAppliedIndex()),
                view.nodes().values().stream().map(node -> node(node, status, raft)).toList());
    }

    /** Returns only which members are up, without the counts that all topics contribute to. */
    public static Members members(NodeStatus status) {
        ClusterMetadata view = status.view();
        Set<Integer> live = status.liveNodes();
        return new Members(
                new Leader(status.raft().leader()),
                view.nodes().keySet().stream()
                        .map(id -> new Presence(id, live.contains(id), view.isDraining(id)))
                        .toList());
    }

    private static Member node(NodeMetadata node, NodeStatus status, RaftStatus raft) {
        NodeTraits traits = status.view().traitsOf(node.id());
        return new Member(
                node.id(),
                node.clientHost() + ":" + node.clientPort(),
                node.raftAddress(),
                status.liveNodes().contains(node.id()),
                status.view().isDraining(node.id()),
                raft.voters().contains(node.id()),
                traits.zone(),
                traits.isNearlyFull(),
                node.boot(),
                status.topicCounts().ledBy(node.id()),
                Optional.ofNullable(raft.replicatedIndex().get(node.id())));
    }
}
