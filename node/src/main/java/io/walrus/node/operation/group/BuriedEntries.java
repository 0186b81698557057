package io.walrus.node.operation.group;

import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Which of the entries that are no longer pending are dead letters rather than done. A letter in
 * the dead-letter topic does not prove that: its entry may have been acknowledged since.
 *
 * <p>The newest {@value #PLACES_MAX} dead letters are listed. Older ones, and those of earlier
 * releases, are only known to lie before {@link #unlistedBefore}. An entry there is therefore
 * assumed to be dead if it has a letter, unless it is listed as acknowledged. All places are
 * packed. Not thread-safe.
 *
 * <p>To track this, the group keeps two lists, each of up to 100,000 items and 6 MB:
 *
 * <ul>
 *   <li>Late acknowledgements that no redrive has passed yet. When this list is full, the next one
 *       is refused with {@code AT_LIMIT}, and its entry remains a dead letter. The other entries in
 *       the same request are completed. A redrive empties the list.
 *   <li>The newest dead letters. The late acknowledgement of an older letter is still final, but it
 *       does not reduce {@code dead_letters}. If such a letter was written twice, its entry may be
 *       redriven twice.
 * </ul>
 */
final class BuriedEntries {

    /** Limits each of the two sets, to about 6 MB. */
    static final int PLACES_MAX = 100_000;

    private final NavigableSet<Long> dead = new TreeSet<>();

    /** Done entries that may have a letter which no redrive has passed yet. */
    private final NavigableSet<Long> acknowledged = new TreeSet<>();

    private long unlistedBefore;

    void add(long place) {
        dead.add(place);
        if (dead.size() > PLACES_MAX) {
            long oldest = dead.first();
            dead.remove(oldest);
            markUnlistedBefore(oldest + 1);
        }
    }

    void revive(long place) {
        dead.remove(place);
    }

    /** Returns whether the entry was listed as a dead letter. */
    boolean acknowledge(long place) {
        acknowledged.add(place);
        return dead.remove(place);
    }

    /** Whether a redrive would send back a letter of this entry, which must not be pending. */
    boolean mayBeDead(long place) {
        return dead.contains(place) || (place < unlistedBefore && !acknowledged.contains(place));
    }

    /**
     * Forgets the entries that will be delivered again, and returns how many were listed as dead.
     */
    int forgetFrom(long place) {
        int before = dead.size();
        dead.tailSet(place).clear();
        acknowledged.tailSet(place).clear();
        unlistedBefore = Math.min(unlistedBefore, place);
        return before - dead.size();
    }

    int acknowledgedCount() {
        return acknowledged.size();
    }

    /** Call it when a redrive has passed all letters. It is not stored: a longer list is safe. */
    void forgetAcknowledged() {
        acknowledged.clear();
    }

    void markUnlistedBefore(long place) {
        unlistedBefore = Math.max(unlistedBefore, place);
    }

    long unlistedBefore() {
        return unlistedBefore;
    }

    long[] dead() {
        return dead.stream().mapToLong(place -> place).toArray();
    }

    long[] acknowledged() {
        return acknowledged.stream().mapToLong(place -> place).toArray();
    }
}
