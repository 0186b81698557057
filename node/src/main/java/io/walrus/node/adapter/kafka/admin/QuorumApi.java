package io.walrus.node.adapter.kafka.admin;

import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.raft.RaftStatus;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeQuorumRequestData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.PartitionData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.message.DescribeQuorumResponseData.TopicData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeQuorumRequest;

/**
 * Answers DescribeQuorum with the Raft group of the metadata. Learners are Kafka's observers. Raft
 * counts from 1 and Kafka from 0, so the index of a log's last entry is its end offset.
 */
final class QuorumApi {

    private static final long UNKNOWN = -1;

    private final KafkaServices services;

    QuorumApi(KafkaServices services) {
        this.services = services;
    }

    CompletionStage<DescribeQuorumResponseData> describe(KafkaRequest request) {
        request.rights().requireOnCluster(Operation.DESCRIBE);
        DescribeQuorumRequestData data = request.data(DescribeQuorumRequestData.class);
        return services.metadata().catchUp().thenApply(isCurrent -> reply(data, isCurrent));
    }

    private DescribeQuorumResponseData reply(DescribeQuorumRequestData data, boolean isCurrent) {
        if (!namesOnlyTheMetadata(data)) {
            return DescribeQuorumRequest.getPartitionLevelErrorResponse(
                    data, Errors.UNKNOWN_TOPIC_OR_PARTITION);
        }
        RaftStatus raft = services.raft().get();
        if (!isCurrent || raft.leader() == 0) {
            return DescribeQuorumRequest.getPartitionLevelErrorResponse(
                    data, Errors.NOT_LEADER_OR_FOLLOWER);
        }
        // The members' positions date from the last heartbeat, and this must not be ahead of them.
        long committed =
                Math.min(
                        raft.lastAppliedIndex(),
                        raft.replicatedIndex().getOrDefault(raft.leader(), Long.MAX_VALUE));
        var partition =
                new PartitionData()
                        .setLeaderId(raft.leader())
                        .setLeaderEpoch((int) Math.min(raft.term(), Integer.MAX_VALUE))
                        .setHighWatermark(committed)
                        .setCurrentVoters(statesOf(raft, raft.voters()))
                        .setObservers(statesOf(raft, raft.learners()));
        var topic =
                new TopicData()
                        .setTopicName(Topic.CLUSTER_METADATA_TOPIC_NAME)
                        .setPartitions(List.of(partition));
        return new DescribeQuorumResponseData().setTopics(List.of(topic));
    }

    private static boolean namesOnlyTheMetadata(DescribeQuorumRequestData data) {
        if (data.topics().size() != 1) {
            return false;
        }
        DescribeQuorumRequestData.TopicData topic = data.topics().get(0);
        return topic.topicName().equals(Topic.CLUSTER_METADATA_TOPIC_NAME)
                && topic.partitions().size() == 1
                && topic.partitions().get(0).partitionIndex() == 0;
    }

    private static List<ReplicaState> statesOf(RaftStatus raft, Collection<Integer> members) {
        return members.stream()
                .map(
                        id ->
                                new ReplicaState()
                                        .setReplicaId(id)
                                        .setLogEndOffset(
                                                raft.replicatedIndex().getOrDefault(id, UNKNOWN)))
                .toList();
    }
}
