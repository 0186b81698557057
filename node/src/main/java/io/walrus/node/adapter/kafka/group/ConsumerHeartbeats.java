package io.walrus.node.adapter.kafka.group;

import io.walrus.metadata.Acl.Operation;
import io.walrus.node.adapter.kafka.api.KafkaRights;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.errors.InvalidRegularExpression;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnsupportedAssignorException;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.jspecify.annotations.Nullable;

/** Checks a ConsumerGroupHeartbeat, because Kafka's coordinator trusts the fields that it gets. */
final class ConsumerHeartbeats {

    private static final int REGEX_LENGTH_MAX = 2_000;
    private static final long REGEX_EXPANDED_MAX = 200_000;

    /** A counted repetition, and whether it may apply to more than one character. */
    private static final Pattern REPETITION =
            Pattern.compile("(\\)|\\\\E)?\\{(\\d{1,9})(?:,(\\d{0,9}))?}");

    private ConsumerHeartbeats() {}

    /** Throws the exception whose error code Kafka returns for such a request. */
    static void check(ConsumerGroupHeartbeatRequestData data, int version, KafkaRights rights) {
        int epoch = data.memberEpoch();
        requireText("group id", data.groupId());
        requireText("instance id", data.instanceId());
        requireText("rack", data.rackId());
        if (version >= 1
                || epoch > 0
                || epoch == ConsumerGroupHeartbeatRequest.LEAVE_GROUP_MEMBER_EPOCH) {
            requireText("member id", data.memberId());
        }
        int staticLeave = ConsumerGroupHeartbeatRequest.LEAVE_GROUP_STATIC_MEMBER_EPOCH;
        require(epoch >= staticLeave, "expected a member epoch of at least -2, got " + epoch);
        require(
                epoch != staticLeave || data.instanceId() != null,
                "member epoch -2 requires an instance id");
        if (epoch == 0) {
            require(
                    data.rebalanceTimeoutMs() != -1,
                    "a joining member must send its rebalance timeout");
            require(
                    data.topicPartitions() != null && data.topicPartitions().isEmpty(),
                    "a joining member must send an empty list of partitions");
            require(
                    data.subscribedTopicNames() != null || data.subscribedTopicRegex() != null,
                    "a joining member must send topic names or a regular expression");
        }
        if (data.serverAssignor() != null) {
            checkAssignor(data.serverAssignor());
        }
        if (data.subscribedTopicRegex() != null) {
            checkSize(data.subscribedTopicRegex());
        }
        if (data.subscribedTopicNames() != null) {
            requireRights(data.subscribedTopicNames(), rights);
        }
    }

    static void requireRights(List<String> topics, KafkaRights rights) {
        for (String topic : topics) {
            if (!rights.maySubscribe(topic)) {
                throw new TopicAuthorizationException(
                        rights.explain(
                                Operation.DESCRIBE,
                                "topic " + topic,
                                "this token may not read topic " + topic));
            }
        }
    }

    private static void checkAssignor(String name) {
        List<String> known =
                ShardFactory.CONFIG.consumerGroupAssignors().stream()
                        .map(assignor -> assignor.name())
                        .toList();
        if (!known.contains(name)) {
            throw new UnsupportedAssignorException(
                    "expected one of %s as group.remote.assignor, got %s".formatted(known, name));
        }
    }

    /**
     * RE2/J expands counted repetitions, so a few nested ones would fill the heap. This estimate
     * assumes that all repeated groups are nested.
     */
    private static void checkSize(String regex) {
        if (regex.length() > REGEX_LENGTH_MAX) {
            throw new InvalidRegularExpression(
                    "expected a regular expression of at most %d characters, got %d"
                            .formatted(REGEX_LENGTH_MAX, regex.length()));
        }
        double groupCopies = 1;
        long characterCopies = 1;
        Matcher found = REPETITION.matcher(regex);
        while (found.find()) {
            String upper = found.group(3);
            long count =
                    Math.max(
                            1,
                            Long.parseLong(
                                    upper == null || upper.isEmpty() ? found.group(2) : upper));
            if (found.group(1) == null) {
                characterCopies = Math.max(characterCopies, count);
            } else {
                groupCopies *= count;
            }
        }
        if (groupCopies * characterCopies * regex.length() > REGEX_EXPANDED_MAX) {
            throw new InvalidRegularExpression(
                    "the repetitions in the regular expression expand to more than %d characters; use * or + instead of {n}"
                            .formatted(REGEX_EXPANDED_MAX));
        }
    }

    static void requireText(String name, @Nullable String value) {
        require(value == null || !value.isBlank(), "the " + name + " must not be empty");
    }

    static void require(boolean condition, String message) {
        if (!condition) {
            throw new InvalidRequestException(message);
        }
    }
}
