package io.walrus.node.adapter.kafka.group;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMemberMetadataKey;
import org.apache.kafka.coordinator.group.generated.GroupMetadataKey;
import org.apache.kafka.coordinator.group.generated.GroupMetadataValue;

/**
 * Counts the members of a shard's groups from its records, in both protocols. Only the
 * coordinator's thread may call, except for {@link #largest}.
 */
final class GroupSizes {

    private final Map<String, Integer> classic = new HashMap<>();
    private final Map<String, Set<String>> consumers = new HashMap<>();

    /** The number of groups of each size above 0. */
    private final NavigableMap<Integer, Integer> groupsBySize = new TreeMap<>();

    private volatile int largest;

    /** Returns the number of members in the largest group. */
    int largest() {
        return largest;
    }

    /** Follows a record that the coordinator has written or loaded. */
    void follow(CoordinatorRecord record) {
        ApiMessage value = record.value() == null ? null : record.value().message();
        if (record.key() instanceof GroupMetadataKey key) {
            int size = value instanceof GroupMetadataValue group ? group.members().size() : 0;
            resize(classic.getOrDefault(key.group(), 0), size);
            classic.compute(key.group(), (group, before) -> size == 0 ? null : size);
        } else if (record.key() instanceof ConsumerGroupMemberMetadataKey key) {
            Set<String> members = consumers.computeIfAbsent(key.groupId(), none -> new HashSet<>());
            int before = members.size();
            if (value == null) {
                members.remove(key.memberId());
            } else {
                members.add(key.memberId());
            }
            resize(before, members.size());
            consumers.remove(key.groupId(), Set.of());
        }
    }

    private void resize(int before, int after) {
        groupsBySize.computeIfPresent(before, (size, groups) -> groups == 1 ? null : groups - 1);
        if (after > 0) {
            groupsBySize.merge(after, 1, Integer::sum);
        }
        largest = groupsBySize.isEmpty() ? 0 : groupsBySize.lastKey();
    }
}
