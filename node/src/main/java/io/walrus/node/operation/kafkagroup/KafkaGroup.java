package io.walrus.node.operation.kafkagroup;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a coordinator knows about a Kafka group, in a form that needs none of Kafka's classes.
 *
 * @param protocol the rebalance protocol, {@code classic} or {@code consumer}; empty if unknown
 * @param state Kafka's name of the state, such as {@code Stable}; empty if unknown
 * @param assignor the name of the partition assignor; empty if there is none
 * @param topics the topics that the members subscribe to or are assigned, and those in which the
 *     group has committed offsets
 */
public record KafkaGroup(
        String name,
        String protocol,
        String state,
        String assignor,
        Set<String> topics,
        List<Member> members) {

    /**
     * One consumer.
     *
     * @param instanceId the {@code group.instance.id} of a static member
     * @param assignment its partitions, by topic
     */
    public record Member(
            String id,
            @Nullable String instanceId,
            String clientId,
            String host,
            Map<String, List<Integer>> assignment) {}

    /** Returns false if only the group's committed offsets are known. */
    public boolean isDescribed() {
        return !state.isEmpty();
    }
}
