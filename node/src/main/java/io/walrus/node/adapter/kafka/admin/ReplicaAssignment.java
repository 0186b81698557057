package io.walrus.node.adapter.kafka.admin;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.ReplicaPlacement;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;

/**
 * The nodes that a client has chosen for the first segments of new partitions. The methods throw
 * Kafka's exceptions.
 *
 * @param partitions the replicas of each new partition; empty if the cluster chooses them
 */
record ReplicaAssignment(List<List<Integer>> partitions) {

    private static final ReplicaAssignment NONE = new ReplicaAssignment(List.of());

    static ReplicaAssignment of(ClusterMetadata view, CreatableTopic topic) {
        if (topic.assignments().isEmpty()) {
            return NONE;
        }
        if (topic.numPartitions() != -1 || topic.replicationFactor() != -1) {
            throw new InvalidRequestException(
                    "with a replica assignment, the number of partitions and the replication factor must be -1, got %d and %d"
                            .formatted(topic.numPartitions(), topic.replicationFactor()));
        }
        List<CreatableReplicaAssignment> sorted = new ArrayList<>(topic.assignments());
        sorted.sort(Comparator.comparingInt(CreatableReplicaAssignment::partitionIndex));
        List<List<Integer>> partitions = new ArrayList<>();
        for (CreatableReplicaAssignment one : sorted) {
            if (one.partitionIndex() != partitions.size()) {
                throw new InvalidReplicaAssignmentException(
                        "the partitions must be numbered consecutively from 0; expected %d, got %d"
                                .formatted(partitions.size(), one.partitionIndex()));
            }
            partitions.add(one.brokerIds());
        }
        return checked(view, partitions, partitions.get(0).size());
    }

    /**
     * @param added the number of partitions that the request adds
     * @param replicas the number of replicas that the topic has
     */
    static ReplicaAssignment of(
            ClusterMetadata view, CreatePartitionsTopic topic, int added, int replicas) {
        List<CreatePartitionsAssignment> assignments = topic.assignments();
        if (assignments == null || assignments.isEmpty()) {
            return NONE;
        }
        if (assignments.size() != added) {
            throw new InvalidReplicaAssignmentException(
                    "expected an assignment for each of the %d new partition(s), got %d"
                            .formatted(added, assignments.size()));
        }
        return checked(
                view,
                assignments.stream().map(CreatePartitionsAssignment::brokerIds).toList(),
                replicas);
    }

    /** Checks the brokers that a client has named for one partition. */
    static void check(ClusterMetadata view, List<Integer> nodes) {
        if (nodes.isEmpty() || nodes.size() > ClusterMetadata.REPLICAS_MAX) {
            throw new InvalidReplicaAssignmentException(
                    "a partition must have between 1 and %d replicas, got %d"
                            .formatted(ClusterMetadata.REPLICAS_MAX, nodes.size()));
        }
        if (Set.copyOf(nodes).size() < nodes.size() || !view.nodes().keySet().containsAll(nodes)) {
            throw new InvalidReplicaAssignmentException(
                    "the replicas of a partition must be different brokers among %s, got %s"
                            .formatted(List.copyOf(view.nodes().keySet()), nodes));
        }
    }

    boolean isGiven() {
        return !partitions.isEmpty();
    }

    /** As in Kafka, a broker may be down as long as each partition has a live one. */
    List<Placement> placements(Set<Integer> live) {
        return partitions.stream()
                .map(nodes -> ReplicaPlacement.assigned(nodes, live).orElseThrow(() -> down(nodes)))
                .toList();
    }

    private static InvalidReplicaAssignmentException down(List<Integer> nodes) {
        return new InvalidReplicaAssignmentException(
                "each partition needs a live broker, but all of %s are down or draining"
                        .formatted(nodes));
    }

    private static ReplicaAssignment checked(
            ClusterMetadata view, List<List<Integer>> partitions, int replicas) {
        for (List<Integer> nodes : partitions) {
            check(view, nodes);
            if (nodes.size() != replicas) {
                throw new InvalidReplicaAssignmentException(
                        "every partition of this topic must have %d replica(s), got %s"
                                .formatted(replicas, nodes));
            }
        }
        return new ReplicaAssignment(partitions);
    }
}
