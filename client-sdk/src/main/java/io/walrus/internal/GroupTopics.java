package io.walrus.internal;

import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * The topics that each Kafka group uses. A topic stays listed until it has been removed as often as
 * it was added. Not thread-safe.
 */
public final class GroupTopics {

    private final Map<String, Map<String, Integer>> usesByGroup = new HashMap<>();

    public GroupTopics() {}

    public void add(String group, String topic) {
        usesByGroup.computeIfAbsent(group, name -> new HashMap<>()).merge(topic, 1, Integer::sum);
    }

    public void remove(String group, String topic) {
        Map<String, Integer> uses = usesByGroup.get(group);
        if (uses != null) {
            uses.computeIfPresent(topic, (name, count) -> count == 1 ? null : count - 1);
            if (uses.isEmpty()) {
                usesByGroup.remove(group);
            }
        }
    }

    /** Returns a view that is valid until the next change. */
    public Set<String> of(String group) {
        return Collections.unmodifiableSet(usesByGroup.getOrDefault(group, Map.of()).keySet());
    }
}
