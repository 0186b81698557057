package io.walrus.node.operation.group;

import io.walrus.protocol.Receipt;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntSupplier;
import java.util.stream.Stream;

/**
 * Keeps one bad entry from turning the entries around it into dead letters.
 *
 * <p>An entry is a suspect once a delivery has failed in a way that does not show whose fault it
 * was: its hold expired, or it failed together with others. As suspects approach the delivery
 * limit, fewer of them may be in flight at a time: 64, then 8, and only one for the last delivery.
 * The others wait, while new entries are delivered as usual.
 *
 * <p>Only the last rule protects good entries, and {@link LastDeliveryTurns} extends it to the
 * whole topic. The other two merely keep the number of last deliveries low. Each suspect that
 * succeeds therefore widens those windows by one, and each that fails again takes back half of the
 * gain.
 *
 * <p>Only the marks are stored. A waiting suspect merely has a later due time. Used under the
 * state's lock.
 */
public final class Suspects {

    /** The reason for giving back the entries of a consumer that has gone, even a single one. */
    public static final String INTERRUPTED = "its consumer closed or lost its connection";

    /** How many suspects may be in flight, by the deliveries that they have left after this one. */
    private static final int[] IN_FLIGHT_MAX = {1, 8, 64};

    /** More failures than this are an outage, and isolating them would only delay the recovery. */
    private static final int COUNT_MAX = 100_000;

    /** The longest time for which a suspect in flight delays the others. */
    static final int BLOCKING_MILLIS_MAX = 60_000;

    /** After this long without suspects, earlier successes say nothing about the next ones. */
    private static final int EVIDENCE_MILLIS = 2 * BLOCKING_MILLIS_MAX;

    /** A share consumer that closes at one node may still be fetching from the others. */
    private static final int CLOSING_MILLIS = 3_000;

    private static final int UNRESTRICTED = IN_FLIGHT_MAX.length;
    private static final long NONE = -1;

    /**
     * @param left the deliveries that the entry has left after this one
     */
    private record InFlight(long place, int left, long untilMillis) {}

    private final PendingEntries pending;
    private final Map<Long, Integer> exempt;
    private final IntSupplier deliveriesMax;
    private final Set<Long> marked = new HashSet<>();
    private final Map<Long, InFlight> inFlight = new HashMap<>();
    private final NavigableSet<InFlight> byEnd =
            new TreeSet<>(
                    Comparator.comparingLong(InFlight::untilMillis)
                            .thenComparingLong(InFlight::place));
    private final int[] countByLeft = new int[UNRESTRICTED];

    /** The due times that the waiting suspects were given, in the order of their turns. */
    private final Map<Long, Long> waiting = new LinkedHashMap<>();

    /** The entry that is next for a last delivery, until the other partitions may see that. */
    private long unannounced = NONE;

    private int successes;
    private long lastSeenMillis;
    private long closingUntilMillis = Long.MIN_VALUE;

    Suspects(PendingEntries pending, Map<Long, Integer> exempt, IntSupplier deliveriesMax) {
        this.pending = pending;
        this.exempt = exempt;
        this.deliveriesMax = deliveriesMax;
    }

    /** Makes a pending entry a suspect until it is done. */
    void mark(long place) {
        if (deliveriesMax.getAsInt() > 1 && marked.size() < COUNT_MAX && pending.contains(place)) {
            marked.add(place);
            // An entry is marked when it is given back, but only at its next delivery if it
            // expires.
            successes /= pending.isHeld(place) ? 1 : 2;
        }
    }

    /** Returns the entries that are suspects once they have been given back with these receipts. */
    long[] among(long[] returned, List<Receipt> receipts) {
        if (deliveriesMax.getAsInt() <= 1) {
            return new long[0];
        }
        var reasons = new HashMap<Long, String>();
        receipts.forEach(receipt -> reasons.put(GroupCoordinator.placeOf(receipt), receipt.why()));
        return Arrays.stream(returned)
                .filter(
                        place ->
                                isAmbiguous(
                                        place, reasons.getOrDefault(place, ""), returned.length))
                .toArray();
    }

    /** Lets a last delivery whose consumer has gone count for a little longer. */
    void onGivingBack(List<Receipt> receipts, long nowMillis) {
        for (Receipt receipt : receipts) {
            InFlight entry = inFlight.get(GroupCoordinator.placeOf(receipt));
            if (entry != null && entry.left() == 0 && receipt.why().equals(INTERRUPTED)) {
                closingUntilMillis = nowMillis + CLOSING_MILLIS;
            }
        }
    }

    /** An entry that is given back without a reason has not failed. */
    private boolean isAmbiguous(long place, String reason, int together) {
        return !reason.isEmpty()
                && (together > 1 || reason.equals(INTERRUPTED) || marked.contains(place));
    }

    /** Returns the marked entries, in order. */
    long[] marked() {
        return marked.stream().mapToLong(Long::longValue).sorted().toArray();
    }

    /** Clears an entry that is given back. A further change may mark it again. */
    void clear(long place) {
        marked.remove(place);
    }

    /** Whether an entry that is due may only be delivered through {@link #admit}. */
    boolean isRestricted(long place) {
        return leftFor(place) < UNRESTRICTED;
    }

    /**
     * Deliveries that reached no handler count here from the second one on, because a publisher
     * cannot know which entries its subscriber had started. With a limit of one, the first delivery
     * was already the last.
     */
    private int leftFor(long place) {
        int limit = deliveriesMax.getAsInt();
        if (limit <= 1 || !isSuspect(place)) {
            return UNRESTRICTED;
        }
        return Math.min(UNRESTRICTED, Math.max(0, limit - used(place) - 1));
    }

    private int used(long place) {
        return pending.deliveries(place) - Math.min(1, exempt.getOrDefault(place, 0));
    }

    private boolean isSuspect(long place) {
        return pending.isHeld(place) || marked.contains(place) || exempt.getOrDefault(place, 0) > 1;
    }

    /** Counts a restricted entry as in flight, unless it has to wait. */
    boolean admit(long place, long nowMillis, int holdMillis) {
        successes = nowMillis - lastSeenMillis > EVIDENCE_MILLIS ? 0 : successes;
        lastSeenMillis = nowMillis;
        expire(nowMillis);
        remove(place);
        waiting.remove(place);
        int left = leftFor(place);
        if (roomFor(left) <= 0) {
            return false;
        }
        add(new InFlight(place, left, nowMillis + Math.min(holdMillis, BLOCKING_MILLIS_MAX)));
        unannounced = left == 0 ? place : NONE;
        return true;
    }

    private void expire(long nowMillis) {
        while (!byEnd.isEmpty() && byEnd.first().untilMillis() <= nowMillis) {
            long place = byEnd.first().place();
            boolean isExtended = pending.dueMillis(place) > nowMillis;
            successes /= isExtended ? 1 : 2;
            remove(place);
        }
    }

    /** The strictest rule among the suspects in flight applies to all of them. */
    private int roomFor(int left) {
        int strictest = 0;
        while (strictest < Math.min(left, UNRESTRICTED - 1) && countByLeft[strictest] == 0) {
            strictest++;
        }
        return IN_FLIGHT_MAX[strictest] + (strictest == 0 ? 0 : successes) - inFlight.size();
    }

    /** Makes an entry that was not admitted wait until there is room for it. */
    void postpone(long place) {
        postpone(place, byEnd.last().untilMillis());
    }

    private void postpone(long place, long dueMillis) {
        pending.setDue(place, dueMillis);
        if (waiting.size() < COUNT_MAX) {
            waiting.put(place, dueMillis);
        }
    }

    /** Whether this due time comes from {@link #postpone}, and not from a hold. */
    boolean isWaiting(long place, long dueMillis) {
        return !waiting.isEmpty() && Long.valueOf(dueMillis).equals(waiting.get(place));
    }

    /** Whether an entry was admitted for its last delivery, and needs its partition's turn. */
    boolean needsTurn(long place) {
        return place == unannounced;
    }

    /** Lets the last delivery that was admitted count in {@link #lastDeliveries}. */
    void announce() {
        unannounced = NONE;
    }

    /** Makes an admitted entry wait for another partition. The other suspects wait for it. */
    void awaitTurn(long place, long retryMillis) {
        unannounced = inFlight.containsKey(place) ? place : NONE;
        postpone(place, retryMillis);
    }

    /** Makes the entry that waits for another partition due, if there is one. */
    void retryTurn() {
        if (unannounced != NONE && isWaiting(unannounced, pending.dueMillis(unannounced))) {
            pending.setDue(unannounced, 0);
        }
    }

    /** Returns how many last deliveries are in flight, or have been announced. */
    int lastDeliveries(long nowMillis) {
        expire(nowMillis);
        int announced = countByLeft[0] - (unannounced == NONE ? 0 : 1);
        return Math.max(announced, nowMillis < closingUntilMillis ? 1 : 0);
    }

    /** Finds the last deliveries that an earlier coordinator has made, and that are still held. */
    void resume(long nowMillis) {
        successes = 0;
        int limit = deliveriesMax.getAsInt();
        long untilMillisMax = nowMillis + BLOCKING_MILLIS_MAX;
        for (long place : Stream.concat(marked.stream(), exempt.keySet().stream()).toList()) {
            boolean isSuspect = marked.contains(place) || exempt.getOrDefault(place, 0) > 1;
            if (limit > 1 && isSuspect && pending.isHeld(place) && used(place) >= limit) {
                remove(place);
                add(new InFlight(place, 0, Math.min(pending.dueMillis(place), untilMillisMax)));
            }
        }
    }

    /** Notes that a worker has finished an entry, before it is forgotten. */
    void onSuccess(long place) {
        if ((!marked.isEmpty() && marked.contains(place))
                || (!inFlight.isEmpty() && inFlight.containsKey(place))) {
            successes = Math.min(COUNT_MAX, successes + 1);
        }
    }

    /** Notes that an entry is no longer in flight, which makes the next suspects due. */
    void onReturned(long place) {
        if (!inFlight.isEmpty() && remove(place)) {
            wakeNext();
        }
    }

    private void wakeNext() {
        Iterator<Map.Entry<Long, Long>> turns = waiting.entrySet().iterator();
        for (int woken = 0; turns.hasNext(); ) {
            Map.Entry<Long, Long> next = turns.next();
            long other = next.getKey();
            if (pending.dueMillis(other) == next.getValue()) {
                if (woken++ >= roomFor(leftFor(other))) {
                    return;
                }
                pending.setDue(other, 0);
            }
            turns.remove();
        }
    }

    /** Forgets an entry that is done, or that starts again as if it were new. */
    void forget(long place) {
        if (!marked.isEmpty() || !waiting.isEmpty()) {
            marked.remove(place);
            waiting.remove(place);
        }
        onReturned(place);
        if (inFlight.isEmpty() && !waiting.isEmpty()) {
            // The entry may have been woken, and then acknowledged by its earlier holder.
            wakeNext();
        }
    }

    private void add(InFlight entry) {
        inFlight.put(entry.place(), entry);
        byEnd.add(entry);
        countByLeft[entry.left()]++;
    }

    private boolean remove(long place) {
        InFlight entry = inFlight.remove(place);
        if (entry != null) {
            byEnd.remove(entry);
            countByLeft[entry.left()]--;
            unannounced = place == unannounced ? NONE : unannounced;
        }
        return entry != null;
    }
}
