package io.walrus.node.operation.group;

import io.walrus.protocol.Receipt;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntSupplier;

/**
 * Keeps one bad entry from turning the entries around it into dead letters.
 *
 * <p>An entry is a suspect once a delivery has failed in a way that does not show whose fault it
 * was: its hold expired, or it failed together with others. As suspects approach the delivery
 * limit, fewer of them may be in flight at a time: 64, then 8, and only one for the last delivery.
 * The others wait, while new entries are delivered as usual.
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
    private static final int BLOCKING_MILLIS_MAX = 60_000;

    /**
     * A consumer that crashes holds entries of several partitions, whose coordinators do not know
     * each other. Each starts its last deliveries at another time, so that they do not meet again.
     */
    private static final int STAGGER_MILLIS = 500;

    private static final int STAGGER_STEPS = 8;

    private record InFlight(int inFlightMax, long untilMillis) {}

    private final PendingEntries pending;
    private final Map<Long, Integer> exempt;
    private final IntSupplier deliveriesMax;
    private final Set<Long> marked = new HashSet<>();
    private final Map<Long, InFlight> inFlight = new HashMap<>();

    /** The due times that the waiting suspects were given, in the order of their turns. */
    private final Map<Long, Long> waiting = new LinkedHashMap<>();

    /** When the current series of last deliveries starts, and when it counts as over. */
    private long seriesStartMillis = Long.MIN_VALUE;

    private long seriesEndMillis = Long.MIN_VALUE;

    Suspects(PendingEntries pending, Map<Long, Integer> exempt, IntSupplier deliveriesMax) {
        this.pending = pending;
        this.exempt = exempt;
        this.deliveriesMax = deliveriesMax;
    }

    /** Makes a pending entry a suspect until it is done. */
    void mark(long place) {
        if (deliveriesMax.getAsInt() > 1 && marked.size() < COUNT_MAX && pending.contains(place)) {
            marked.add(place);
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
        return inFlightMaxFor(place) < Integer.MAX_VALUE;
    }

    /**
     * Deliveries that reached no handler count here from the second one on, because a publisher
     * cannot know which entries its subscriber had started. With a limit of one, the first delivery
     * was already the last.
     */
    private int inFlightMaxFor(long place) {
        int limit = deliveriesMax.getAsInt();
        if (limit <= 1 || !isSuspect(place)) {
            return Integer.MAX_VALUE;
        }
        int used = pending.deliveries(place) - Math.min(1, exempt.getOrDefault(place, 0));
        int left = Math.max(0, limit - used - 1);
        return left < IN_FLIGHT_MAX.length ? IN_FLIGHT_MAX[left] : Integer.MAX_VALUE;
    }

    private boolean isSuspect(long place) {
        return pending.isHeld(place) || marked.contains(place) || exempt.getOrDefault(place, 0) > 1;
    }

    /** Counts a restricted entry as in flight, unless it has to wait. */
    boolean admit(long place, int partition, long nowMillis, int holdMillis) {
        inFlight.remove(place);
        waiting.remove(place);
        inFlight.values().removeIf(other -> other.untilMillis() <= nowMillis);
        int inFlightMax = inFlightMaxFor(place);
        if ((inFlightMax == 1 && !hasSeriesStarted(partition, nowMillis))
                || roomFor(inFlightMax) <= 0) {
            return false;
        }
        long untilMillis = nowMillis + Math.min(holdMillis, BLOCKING_MILLIS_MAX);
        inFlight.put(place, new InFlight(inFlightMax, untilMillis));
        return true;
    }

    private boolean hasSeriesStarted(int partition, long nowMillis) {
        if (nowMillis >= seriesEndMillis) {
            seriesStartMillis = nowMillis + (long) STAGGER_MILLIS * (partition % STAGGER_STEPS);
        }
        seriesEndMillis = nowMillis + BLOCKING_MILLIS_MAX;
        return nowMillis >= seriesStartMillis;
    }

    private int roomFor(int inFlightMax) {
        return inFlight.values().stream()
                        .mapToInt(InFlight::inFlightMax)
                        .reduce(inFlightMax, Math::min)
                - inFlight.size();
    }

    /** Makes an entry that was not admitted wait until there is room for it. */
    void postpone(long place) {
        long dueMillis =
                inFlight.values().stream()
                        .mapToLong(InFlight::untilMillis)
                        .reduce(seriesStartMillis, Math::max);
        pending.setDue(place, dueMillis);
        if (waiting.size() < COUNT_MAX) {
            waiting.put(place, dueMillis);
        }
    }

    /** Whether this due time comes from {@link #postpone}, and not from a hold. */
    boolean isWaiting(long place, long dueMillis) {
        return !waiting.isEmpty() && Long.valueOf(dueMillis).equals(waiting.get(place));
    }

    /** Notes that an entry is no longer in flight, which makes the next suspects due. */
    void onReturned(long place) {
        if (inFlight.isEmpty() || inFlight.remove(place) == null) {
            return;
        }
        Iterator<Map.Entry<Long, Long>> turns = waiting.entrySet().iterator();
        for (int woken = 0; turns.hasNext(); ) {
            Map.Entry<Long, Long> next = turns.next();
            long other = next.getKey();
            if (pending.dueMillis(other) == next.getValue()) {
                if (woken++ >= roomFor(inFlightMaxFor(other))) {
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
    }
}
