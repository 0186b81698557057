package io.walrus.node.adapter.kafka.group;

import io.walrus.internal.GroupTopics;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMemberMetadataKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMemberMetadataValue;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupRegularExpressionKey;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupRegularExpressionValue;
import org.apache.kafka.coordinator.group.generated.GroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.GroupMetadataValue;
import org.jspecify.annotations.Nullable;

/**
 * The topics to which the members of a shard's groups subscribe, in both protocols. They are taken
 * from the coordinator's records, because describing a group would be too slow for each heartbeat,
 * and shows no subscriptions during a rebalance. Only the coordinator's thread may call.
 */
final class Subscriptions {

    private final GroupTopics topics = new GroupTopics();

    /** The topics in the latest record with each key. */
    private final Map<ApiMessage, List<String>> byKey = new HashMap<>();

    /** Returns a view that is valid until the next change. */
    Set<String> of(String group) {
        return topics.of(group);
    }

    /** Follows a record that the coordinator has written or loaded. */
    void follow(CoordinatorRecord record) {
        ApiMessage value = record.value() == null ? null : record.value().message();
        if (record.key() instanceof GroupMetadataKey key) {
            replace(key.group(), key, topicsIn(value));
        } else if (record.key() instanceof ConsumerGroupMemberMetadataKey key) {
            replace(key.groupId(), key, topicsIn(value));
        } else if (record.key() instanceof ConsumerGroupRegularExpressionKey key) {
            replace(key.groupId(), key, topicsIn(value));
        }
    }

    /**
     * A classic group writes its record only after the leader's SyncGroup. Until then, the reply to
     * the leader is used instead, since it lists all members.
     */
    void joined(JoinGroupRequestData request, JoinGroupResponseData reply) {
        if (!reply.members().isEmpty()) {
            Stream<byte[]> metadata = reply.members().stream().map(member -> member.metadata());
            var key = new GroupMetadataKey().setGroup(request.groupId());
            replace(key.group(), key, parse(request.protocolType(), metadata));
        }
    }

    /** Counts the topics of a request until it completes, since no record has them until then. */
    <T> CompletionStage<T> during(String group, List<String> named, CompletionStage<T> request) {
        named.forEach(topic -> topics.add(group, topic));
        return request.whenComplete(
                (result, failure) -> named.forEach(topic -> topics.remove(group, topic)));
    }

    private void replace(String group, ApiMessage key, List<String> subscribed) {
        byKey.getOrDefault(key, List.of()).forEach(topic -> topics.remove(group, topic));
        subscribed.forEach(topic -> topics.add(group, topic));
        byKey.compute(key, (same, before) -> subscribed.isEmpty() ? null : subscribed);
    }

    /** Returns the topics that a joining member names for any of its assignors. */
    static List<String> requestedBy(JoinGroupRequestData join) {
        return parse(join.protocolType(), join.protocols().stream().map(one -> one.metadata()));
    }

    private static List<String> topicsIn(@Nullable ApiMessage value) {
        if (value instanceof GroupMetadataValue group) {
            return parse(
                    group.protocolType(), group.members().stream().map(one -> one.subscription()));
        }
        if (value instanceof ConsumerGroupMemberMetadataValue member) {
            return member.subscribedTopicNames();
        }
        return value instanceof ConsumerGroupRegularExpressionValue regex
                ? regex.topics()
                : List.of();
    }

    /** Other types of group, such as those of Kafka Connect, subscribe to no topics. */
    private static List<String> parse(String protocolType, Stream<byte[]> metadata) {
        return protocolType.equals(ConsumerProtocol.PROTOCOL_TYPE)
                ? metadata.flatMap(bytes -> parse(bytes).stream()).distinct().toList()
                : List.of();
    }

    /**
     * The coordinator does not check these bytes, so a client may have sent anything. Like Kafka,
     * this reads only the fields of version 0, because some clients misstate their version.
     */
    private static List<String> parse(byte[] metadata) {
        try {
            var bytes = ByteBuffer.wrap(metadata).position(Short.BYTES);
            return ConsumerProtocol.deserializeSubscription(bytes, (short) 0).topics();
        } catch (RuntimeException malformed) {
            return List.of();
        }
    }
}
