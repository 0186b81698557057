package io.walrus.node.adapter.kafka.data;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** The records of one partition that a share consumer holds. Not safe for threads. */
final class HeldRecords {
    /** By their first offsets. They do not overlap. */
    private final NavigableMap<Long, Held> runs = new TreeMap<>();

    private int count;

    int count() {
        return count;
    }

    /** Adds records, in place of any earlier deliveries of them. */
    void put(Held run) {
        remove(run.first(), run.last());
        add(run);
    }

    /** Adds those of the records that are not here. */
    void putAbsent(Held run) {
        List<Held> present = remove(run.first(), run.last());
        add(run);
        present.forEach(this::put);
    }

    /** Removes the records in {@code [first, last]}, and returns them in order. */
    List<Held> remove(long first, long last) {
        Map.Entry<Long, Held> before = runs.lowerEntry(first);
        long from = before != null && before.getValue().last() >= first ? before.getKey() : first;
        var removed = new ArrayList<Held>();
        for (Held run : List.copyOf(runs.subMap(from, true, last, true).values())) {
            runs.remove(run.first());
            count -= run.count();
            if (run.first() < first) {
                add(run.within(run.first(), first - 1));
            }
            if (run.last() > last) {
                add(run.within(last + 1, run.last()));
            }
            removed.add(run.within(first, last));
        }
        return removed;
    }

    List<Held> removeAll() {
        return remove(0, Long.MAX_VALUE);
    }

    boolean hasUnexpired(long nowNanos) {
        return runs.values().stream().anyMatch(run -> nowNanos - run.deadlineNanos() <= 0);
    }

    void removeExpired(long nowNanos) {
        runs.values().removeIf(run -> nowNanos - run.deadlineNanos() > 0);
        count = runs.values().stream().mapToInt(Held::count).sum();
    }

    private void add(Held run) {
        runs.put(run.first(), run);
        count += run.count();
    }
}
