package io.walrus.node.adapter.kafka.group;

import io.walrus.node.operation.kafkagroup.KafkaGroup;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.coordinator.group.Group.GroupType;

/** Describes the groups of a shard for the console and the metrics, on the coordinator's thread. */
final class GroupDescriptions {

    private GroupDescriptions() {}

    static boolean hasMembers(Shard shard, RequestContext context, String group) {
        List<String> ids = List.of(group);
        return !shard.kafka().describeGroups(context, ids, Shard.LATEST).get(0).members().isEmpty()
                || !shard.kafka()
                        .consumerGroupDescribe(ids, Shard.LATEST)
                        .get(0)
                        .members()
                        .isEmpty();
    }

    static List<KafkaGroup> of(Shard shard) {
        var groups = new ArrayList<KafkaGroup>();
        for (ListedGroup group : shard.kafka().listGroups(List.of(), List.of(), Shard.LATEST)) {
            GroupType type = GroupType.parse(group.groupType());
            if (type == GroupType.CONSUMER) {
                groups.add(consumer(shard, group.groupId()));
            } else if (type == GroupType.CLASSIC) {
                groups.add(classic(shard, group.groupId()));
            }
        }
        return groups;
    }

    private static KafkaGroup consumer(Shard shard, String name) {
        ConsumerGroupDescribeResponseData.DescribedGroup group =
                shard.kafka().consumerGroupDescribe(List.of(name), Shard.LATEST).get(0);
        var topics = new HashSet<>(shard.subscriptions().of(name));
        var members = new ArrayList<KafkaGroup.Member>();
        for (ConsumerGroupDescribeResponseData.Member member : group.members()) {
            var assignment = new TreeMap<String, List<Integer>>();
            member.assignment()
                    .topicPartitions()
                    .forEach(topic -> assignment.put(topic.topicName(), topic.partitions()));
            topics.addAll(assignment.keySet());
            members.add(
                    new KafkaGroup.Member(
                            member.memberId(),
                            member.instanceId(),
                            member.clientId(),
                            member.clientHost(),
                            assignment));
        }
        return new KafkaGroup(
                name, "consumer", group.groupState(), group.assignorName(), topics, members);
    }

    private static KafkaGroup classic(Shard shard, String name) {
        // Kafka needs the request's context only for a group that does not exist.
        DescribeGroupsResponseData.DescribedGroup group =
                shard.kafka().describeGroups(null, List.of(name), Shard.LATEST).get(0);
        // Other types of group, such as those of Kafka Connect, assign no partitions.
        boolean isOfConsumers = group.protocolType().equals(ConsumerProtocol.PROTOCOL_TYPE);
        var topics = new HashSet<>(shard.subscriptions().of(name));
        var members = new ArrayList<KafkaGroup.Member>();
        for (DescribeGroupsResponseData.DescribedGroupMember member : group.members()) {
            Map<String, List<Integer>> assignment = Map.of();
            if (isOfConsumers) {
                assignment = assignment(member.memberAssignment());
                topics.addAll(assignment.keySet());
            }
            members.add(
                    new KafkaGroup.Member(
                            member.memberId(),
                            member.groupInstanceId(),
                            member.clientId(),
                            member.clientHost(),
                            assignment));
        }
        return new KafkaGroup(
                name, "classic", group.groupState(), group.protocolData(), topics, members);
    }

    /** The coordinator does not check these bytes, so a client may have sent anything. */
    private static Map<String, List<Integer>> assignment(byte[] bytes) {
        var byTopic = new TreeMap<String, List<Integer>>();
        try {
            ConsumerProtocol.deserializeAssignment(ByteBuffer.wrap(bytes))
                    .partitions()
                    .forEach(
                            partition ->
                                    byTopic.computeIfAbsent(
                                                    partition.topic(), topic -> new ArrayList<>())
                                            .add(partition.partition()));
            return Collections.unmodifiableMap(byTopic);
        } catch (RuntimeException malformed) {
            return Map.of();
        }
    }
}
