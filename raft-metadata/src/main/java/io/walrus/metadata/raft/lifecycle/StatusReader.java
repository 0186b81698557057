package io.walrus.metadata.raft.lifecycle;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.raft.RaftStatus;
import io.walrus.metadata.raft.replication.LogReports;
import io.walrus.metadata.raft.transport.PortMessages;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** Reads a member's {@link RaftStatus}. Any thread, no I/O. */
public final class StatusReader {
    private StatusReader() {}

    /** Of a node that knows no cluster yet. */
    public static RaftStatus outside(int nodeId) {
        return new RaftStatus(
                nodeId, "Learner", 0, 0, 0, 0, new TreeSet<>(), new TreeSet<>(), new TreeMap<>());
    }

    public static RaftStatus of(ClusterMember member, ClusterMetadata view) {
        PortMessages.GroupStatus standing = member.lease.standing();
        boolean isTold = !standing.voters().isEmpty();
        List<String> voters = isTold ? standing.voters() : member.raftNode.voters();
        List<String> learners = isTold ? standing.learners() : member.raftNode.learners();
        return new RaftStatus(
                member.identity.nodeId(),
                role(member, voters),
                member.raftNode.term(),
                member.raftNode.leaderName().map(name -> nodeAt(view, name)).orElse(0),
                member.raftNode.lastLogIndex(),
                member.appliedIndex(),
                nodesAt(view, voters),
                nodesAt(view, learners),
                new TreeMap<>(standing.replicatedIndex()),
                featureLevels(member, view),
                member.port.encryptionByNode());
    }

    /** See {@link LogReports#waits}. Takes a {@code RaftMetadata}. */
    public static SortedMap<Integer, String> unsureVoters(MetadataService metadata) {
        ClusterMember member = RaftGossip.memberOf(metadata);
        return member == null ? new TreeMap<>() : member.logReports.waits();
    }

    /** See {@link LogReports#isClusterWaiting}. Takes a {@code RaftMetadata}. */
    public static boolean isClusterWaiting(MetadataService metadata) {
        ClusterMember member = RaftGossip.memberOf(metadata);
        return member != null && member.logReports.isClusterWaiting();
    }

    private static SortedMap<Integer, Integer> featureLevels(
            ClusterMember member, ClusterMetadata view) {
        TreeMap<Integer, Integer> levels = new TreeMap<>();
        for (NodeMetadata node : view.nodes().values()) {
            member.members.levelOf(node.storeId()).ifPresent(level -> levels.put(node.id(), level));
        }
        return levels;
    }

    private static String role(ClusterMember member, List<String> voters) {
        return switch (member.raftNode.state()) {
            case STATE_LEADER, STATE_TRANSFERRING -> "Leader";
            case STATE_CANDIDATE -> "Candidate";
            default -> voters.contains(member.raftNode.name()) ? "Follower" : "Learner";
        };
    }

    private static SortedSet<Integer> nodesAt(ClusterMetadata view, List<String> names) {
        SortedSet<Integer> ids = new TreeSet<>();
        for (String name : names) {
            int id = nodeAt(view, name);
            if (id != 0) {
                ids.add(id);
            }
        }
        return ids;
    }

    private static int nodeAt(ClusterMetadata view, String name) {
        return view.nodes().values().stream()
                .filter(node -> node.raftName().equals(name))
                .mapToInt(NodeMetadata::id)
                .findFirst()
                .orElse(0);
    }
}
