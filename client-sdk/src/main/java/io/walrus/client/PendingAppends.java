package io.walrus.client;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The unanswered appends of a topic, in the order of the calls. Each waits to be sent, is in
 * flight, or is parked while no node can say whether it was stored. On the client's event loop
 * only.
 */
final class PendingAppends {

    private final NavigableMap<Long, PendingAppend> waiting = new TreeMap<>();

    /** Those that wait after a failed try; only these may have been stored. */
    private final NavigableMap<Long, PendingAppend> waitingAgain = new TreeMap<>();

    private final NavigableMap<Long, PendingAppend> sent = new TreeMap<>();
    private final NavigableMap<Long, PendingAppend> parked = new TreeMap<>();
    private long nextNumber;
    private long storedNumber = -1;
    private int conditionalSentCount;

    void add(PendingAppend append) {
        append.number = nextNumber++;
        waiting.put(append.number, append);
    }

    boolean isEmpty() {
        return waiting.isEmpty() && sent.isEmpty() && parked.isEmpty();
    }

    boolean isAnyWaiting() {
        return !waiting.isEmpty();
    }

    boolean isAnySent() {
        return !sent.isEmpty();
    }

    boolean isConditionalSent() {
        return conditionalSentCount > 0;
    }

    int sentCount() {
        return sent.size();
    }

    List<PendingAppend> waiting() {
        return List.copyOf(waiting.values());
    }

    PendingAppend firstWaiting() {
        return waiting.firstEntry().getValue();
    }

    /** Those that wait, and may have been stored by an earlier try. */
    List<PendingAppend> waitingWithUnknownOutcome() {
        return waitingAgain.isEmpty()
                ? List.of()
                : waitingAgain.values().stream().filter(PendingAppend::isOutcomeUnknown).toList();
    }

    /** Segments in which an append may have been stored without an answer. */
    Set<Integer> segmentsWithUnknownOutcome() {
        return Stream.concat(waitingWithUnknownOutcome().stream(), parked.values().stream())
                .map(append -> append.sent().segment())
                .collect(Collectors.toSet());
    }

    /** Those that were not stored although a later one was. */
    List<PendingAppend> overtaken() {
        if (waiting.isEmpty() || storedNumber <= waiting.firstKey()) {
            return List.of();
        }
        return waiting.headMap(storedNumber).values().stream()
                .filter(append -> !append.isOutcomeUnknown())
                .toList();
    }

    /** Whether one that was called later than the first waiting one is in flight. */
    boolean isLaterOneSent() {
        return !sent.isEmpty() && waiting.firstKey() < sent.lastKey();
    }

    void send(PendingAppend append) {
        removeWaiting(append);
        sent.put(append.number, append);
        conditionalSentCount += append.isConditional() ? 1 : 0;
    }

    void answered(PendingAppend append) {
        sent.remove(append.number);
        conditionalSentCount -= append.isConditional() ? 1 : 0;
    }

    void stored(PendingAppend append) {
        storedNumber = Math.max(storedNumber, append.number);
    }

    void putBack(PendingAppend append) {
        waiting.put(append.number, append);
        waitingAgain.put(append.number, append);
    }

    void park(PendingAppend append) {
        removeWaiting(append);
        parked.put(append.number, append);
    }

    void unpark() {
        waiting.putAll(parked);
        waitingAgain.putAll(parked);
        parked.clear();
    }

    /** Removes an answered append; one in flight stays until its reply. */
    void forget(PendingAppend append) {
        removeWaiting(append);
        parked.remove(append.number);
    }

    private void removeWaiting(PendingAppend append) {
        waiting.remove(append.number);
        waitingAgain.remove(append.number);
    }

    /** The one that times out first, approximately; null: there is none. */
    PendingAppend firstDue() {
        for (PendingAppend append : sent.values()) {
            if (!append.isSettled()) {
                return append;
            }
        }
        if (!parked.isEmpty()) {
            return parked.firstEntry().getValue();
        }
        return waiting.isEmpty() ? null : waiting.firstEntry().getValue();
    }

    List<PendingAppend> sentAndDue(long nowNanos) {
        return sent.values().stream().filter(append -> append.isDue(nowNanos)).toList();
    }

    List<PendingAppend> unsentAndDue(long nowNanos) {
        var due = new ArrayList<>(waiting.values());
        due.addAll(parked.values());
        due.removeIf(append -> !append.isDue(nowNanos));
        return due;
    }
}
