package io.walrus.node.operation.group;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The pending entries that wait for the outcome of a transaction. Not thread-safe. */
final class ReservedEntries {

    static final int COUNT_MAX = 100_000;

    private static final int ENTRY_BYTES = 160;

    /** Keeps what the entry's state would be without the transaction, for an abort. */
    static final class Reserved {
        final long transaction;
        long dueMillis;

        /** Whether a plain ACK has arrived meanwhile. */
        boolean isAcknowledged;

        private Reserved(long transaction, long dueMillis) {
            this.transaction = transaction;
            this.dueMillis = dueMillis;
        }
    }

    private final Map<Long, Reserved> byPlace = new HashMap<>();
    private final Map<Long, Set<Long>> byTransaction = new TreeMap<>();

    void add(long place, long transaction, long dueMillis) {
        byPlace.put(place, new Reserved(transaction, dueMillis));
        byTransaction.computeIfAbsent(transaction, first -> new TreeSet<>()).add(place);
    }

    void remove(long place) {
        Reserved removed = byPlace.remove(place);
        if (removed != null) {
            Set<Long> others = Objects.requireNonNull(byTransaction.get(removed.transaction));
            others.remove(place);
            if (others.isEmpty()) {
                byTransaction.remove(removed.transaction);
            }
        }
    }

    /** A group without transactions does not pay for boxing the place. */
    @Nullable Reserved find(long place) {
        return byPlace.isEmpty() ? null : byPlace.get(place);
    }

    boolean contains(long place) {
        return find(place) != null;
    }

    Collection<Reserved> all() {
        return byPlace.values();
    }

    List<Long> transactions() {
        return List.copyOf(byTransaction.keySet());
    }

    /** Returns the matching places of a transaction in ascending order. */
    long[] placesOf(long transaction, Predicate<Reserved> filter) {
        return byTransaction.getOrDefault(transaction, Set.of()).stream()
                .filter(place -> filter.test(byPlace.get(place)))
                .mapToLong(place -> place)
                .toArray();
    }

    int size() {
        return byPlace.size();
    }

    long bytes() {
        return (long) size() * ENTRY_BYTES;
    }
}
