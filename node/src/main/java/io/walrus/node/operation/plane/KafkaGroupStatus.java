package io.walrus.node.operation.plane;

import io.walrus.node.operation.kafkagroup.KafkaGroup;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;

/**
 * A Kafka group as its coordinator has reported it. Another node sends only the parts that were
 * requested, and only as many members as fit into a reply.
 *
 * @param memberCount includes the members that were left out
 */
public record KafkaGroupStatus(KafkaGroup group, int memberCount) {

    /** Returns the members sorted by id, each with its partitions in ascending order. */
    public List<KafkaGroup.Member> members() {
        return group.members().stream()
                .sorted(Comparator.comparing(KafkaGroup.Member::id))
                .map(KafkaGroupStatus::sorted)
                .toList();
    }

    private static KafkaGroup.Member sorted(KafkaGroup.Member member) {
        var assignment = new TreeMap<>(member.assignment());
        assignment.replaceAll((topic, partitions) -> partitions.stream().sorted().toList());
        return new KafkaGroup.Member(
                member.id(), member.instanceId(), member.clientId(), member.host(), assignment);
    }

    public static KafkaGroupStatus of(KafkaGroup complete) {
        return new KafkaGroupStatus(complete, complete.members().size());
    }
}
