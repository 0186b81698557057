package io.walrus.client;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Spreads the appends with a condition on a key over several producers of their partition, because
 * a producer has only one conditional append in flight. Each takes the first idle lane, so that the
 * partition has few producers to remember. Thread-safe.
 */
final class ProducerLanes {

    /** Further appends wait in the shortest lane. */
    static final int LANES_MAX = 128;

    record Lane(String partition, int index) {}

    /** The number of appends in each lane, for the partitions that have any. */
    private final Map<String, List<Integer>> loads = new HashMap<>();

    synchronized boolean isAnyInUse() {
        return !loads.isEmpty();
    }

    synchronized Lane enter(String partition) {
        List<Integer> lanes = loads.computeIfAbsent(partition, first -> new ArrayList<>());
        if (lanes.size() < LANES_MAX && !lanes.contains(0)) {
            lanes.add(0);
        }
        int index = lanes.indexOf(Collections.min(lanes));
        lanes.set(index, lanes.get(index) + 1);
        return new Lane(partition, index);
    }

    synchronized void leave(Lane lane) {
        List<Integer> lanes = Objects.requireNonNull(loads.get(lane.partition()));
        lanes.set(lane.index(), lanes.get(lane.index()) - 1);
        if (Collections.max(lanes) == 0) {
            loads.remove(lane.partition());
        }
    }
}
