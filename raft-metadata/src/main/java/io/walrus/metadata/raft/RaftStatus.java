package io.walrus.metadata.raft;

import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;

/**
 * The status of the metadata cluster as this node knows it. On a follower, the values that come
 * from the leader date from its last heartbeat.
 *
 * @param nodeId this node's id
 * @param role {@code Leader}, {@code Follower}, {@code Learner} or {@code Candidate}
 * @param term the current Raft term
 * @param leader the leader's node id; 0 if no leader is known
 * @param lastLogIndex the index of the last entry in this node's log
 * @param lastAppliedIndex the index of the last entry applied to this node's state
 * @param voters the node ids of the voting members
 * @param learners the node ids of the non-voting members
 * @param replicatedIndex the index of the last log entry that each member has according to the
 *     leader, by node id; includes the leader
 * @param featureLevels the {@link io.walrus.metadata.FeatureLevel} that each node has advertised,
 *     by node id; omits nodes that have never contacted this one
 * @param encrypted whether all Raft connections between this node and each other node use TLS, by
 *     node id; omits nodes that are not connected, and is empty if this node does not use TLS
 */
public record RaftStatus(
        int nodeId,
        String role,
        long term,
        int leader,
        long lastLogIndex,
        long lastAppliedIndex,
        SortedSet<Integer> voters,
        SortedSet<Integer> learners,
        SortedMap<Integer, Long> replicatedIndex,
        SortedMap<Integer, Integer> featureLevels,
        SortedMap<Integer, Boolean> encrypted) {

    /** Creates the status of a node that does not use TLS. */
    public RaftStatus(
            int nodeId,
            String role,
            long term,
            int leader,
            long lastLogIndex,
            long lastAppliedIndex,
            SortedSet<Integer> voters,
            SortedSet<Integer> learners,
            SortedMap<Integer, Long> replicatedIndex,
            SortedMap<Integer, Integer> featureLevels) {
        this(
                nodeId,
                role,
                term,
                leader,
                lastLogIndex,
                lastAppliedIndex,
                voters,
                learners,
                replicatedIndex,
                featureLevels,
                new TreeMap<>());
    }

    /** Creates a status without feature levels. */
    public RaftStatus(
            int nodeId,
            String role,
            long term,
            int leader,
            long lastLogIndex,
            long lastAppliedIndex,
            SortedSet<Integer> voters,
            SortedSet<Integer> learners,
            SortedMap<Integer, Long> replicatedIndex) {
        this(
                nodeId,
                role,
                term,
                leader,
                lastLogIndex,
                lastAppliedIndex,
                voters,
                learners,
                replicatedIndex,
                new TreeMap<>());
    }
}
