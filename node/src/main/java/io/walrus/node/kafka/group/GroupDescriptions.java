package io.walrus.node.kafka.group;

import io.walrus.node.commit.KafkaGroup;
import io.walrus.node.commit.StateRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.Group.GroupType;
import org.apache.kafka.coordinator.group.generated.GroupMetadataValue;
import org.jspecify.annotations.Nullable;

/** Describes the groups of a shard for the console and the metrics, on the coordinator's thread. */
final class GroupDescriptions {

    private final Shard shard;

    /** The stored subscriptions of the classic groups, read only if one of them is rebalancing. */
    private @Nullable Map<String, Set<String>> storedTopics;

    private GroupDescriptions(Shard shard) {
        this.shard = shard;
    }

    static List<KafkaGroup> of(Shard shard) {
        var descriptions = new GroupDescriptions(shard);
        var groups = new ArrayList<KafkaGroup>();
        for (ListedGroup group : shard.kafka().listGroups(List.of(), List.of(), Shard.LATEST)) {
            GroupType type = GroupType.parse(group.groupType());
            if (type == GroupType.CONSUMER) {
                groups.add(descriptions.consumer(group.groupId()));
            } else if (type == GroupType.CLASSIC) {
                groups.add(descriptions.classic(group.groupId()));
            }
        }
        return groups;
    }

    private KafkaGroup consumer(String name) {
        ConsumerGroupDescribeResponseData.DescribedGroup group =
                shard.kafka().consumerGroupDescribe(List.of(name), Shard.LATEST).get(0);
        var topics = new HashSet<String>();
        var members = new ArrayList<KafkaGroup.Member>();
        for (ConsumerGroupDescribeResponseData.Member member : group.members()) {
            var assignment = new TreeMap<String, List<Integer>>();
            member.assignment()
                    .topicPartitions()
                    .forEach(topic -> assignment.put(topic.topicName(), topic.partitions()));
            topics.addAll(assignment.keySet());
            // The target also has the topics that a regular expression matches.
            member.targetAssignment()
                    .topicPartitions()
                    .forEach(topic -> topics.add(topic.topicName()));
            topics.addAll(Objects.requireNonNullElse(member.subscribedTopicNames(), List.of()));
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

    private KafkaGroup classic(String name) {
        // Kafka needs the request's context only for a group that does not exist.
        DescribeGroupsResponseData.DescribedGroup group =
                shard.kafka().describeGroups(null, List.of(name), Shard.LATEST).get(0);
        // Other types of group, such as those of Kafka Connect, assign no partitions.
        boolean isOfConsumers = group.protocolType().equals(ConsumerProtocol.PROTOCOL_TYPE);
        var topics = new HashSet<String>();
        var members = new ArrayList<KafkaGroup.Member>();
        for (DescribeGroupsResponseData.DescribedGroupMember member : group.members()) {
            Map<String, List<Integer>> assignment = Map.of();
            if (isOfConsumers) {
                assignment = assignment(member.memberAssignment());
                topics.addAll(assignment.keySet());
                topics.addAll(subscription(member.memberMetadata()));
            }
            members.add(
                    new KafkaGroup.Member(
                            member.memberId(),
                            member.groupInstanceId(),
                            member.clientId(),
                            member.clientHost(),
                            assignment));
        }
        // Kafka hides the subscriptions during a rebalance, but the lag must not vanish with them.
        if (isOfConsumers && !members.isEmpty() && group.protocolData().isEmpty()) {
            topics.addAll(storedTopics().getOrDefault(name, Set.of()));
        }
        return new KafkaGroup(
                name, "classic", group.groupState(), group.protocolData(), topics, members);
    }

    private Map<String, Set<String>> storedTopics() {
        if (storedTopics == null) {
            var found = new HashMap<String, Set<String>>();
            for (StateRecord record : shard.stored().records()) {
                if (record instanceof StateRecord.Membership) {
                    found.computeIfAbsent(record.group(), group -> new HashSet<>())
                            .addAll(topicsIn(KafkaRecords.toKafka(record, shard.image()::idOf)));
                }
            }
            storedTopics = found;
        }
        return storedTopics;
    }

    private static List<String> topicsIn(CoordinatorRecord record) {
        return record.value() != null
                        && record.value().message() instanceof GroupMetadataValue group
                ? group.members().stream()
                        .flatMap(member -> subscription(member.subscription()).stream())
                        .toList()
                : List.of();
    }

    /** The coordinator does not check these bytes, so a client may have sent anything. */
    private static List<String> subscription(byte[] bytes) {
        try {
            return ConsumerProtocol.deserializeSubscription(ByteBuffer.wrap(bytes)).topics();
        } catch (RuntimeException malformed) {
            return List.of();
        }
    }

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
            return byTopic;
        } catch (RuntimeException malformed) {
            return Map.of();
        }
    }
}
