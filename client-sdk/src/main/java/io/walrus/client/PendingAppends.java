package io.walrus.client;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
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

    /** Those that have never been sent. They are later than all others. */
    private final Deque<PendingAppend> unsent = new ArrayDeque<>();

    /** Those that wait after a failed try; only these may have been stored. */
    private final NavigableMap<Long, PendingAppend> waitingAgain = new TreeMap<>();

    /** Replies come in this order too, unless an append was parked. */
    private final Deque<PendingAppend> sent = new ArrayDeque<>();

    private final NavigableMap<Long, PendingAppend> parked = new TreeMap<>();
    private long nextNumber;
    private long storedNumber = -1;
    private int conditionalSentCount;

    void add(PendingAppend append) {
        append.number = nextNumber++;
        if (append.isResumed()) {
            putBack(append);
        } else {
            unsent.add(append);
        }
    }

    boolean isEmpty() {
        return !isAnyWaiting() && sent.isEmpty() && parked.isEmpty();
    }

    boolean isAnyWaiting() {
        return !unsent.isEmpty() || !waitingAgain.isEmpty();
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
        return Stream.concat(waitingAgain.values().stream(), unsent.stream()).toList();
    }

    PendingAppend firstWaiting() {
        return waitingAgain.isEmpty() ? unsent.getFirst() : waitingAgain.firstEntry().getValue();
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
        if (waitingAgain.isEmpty() || storedNumber <= waitingAgain.firstKey()) {
            return List.of();
        }
        return waitingAgain.headMap(storedNumber).values().stream()
                .filter(append -> !append.isOutcomeUnknown())
                .toList();
    }

    /** Whether one that was called later than the first waiting one is in flight. */
    boolean isLaterOneSent() {
        return !sent.isEmpty() && firstWaiting().number < sent.getLast().number;
    }

    void send(PendingAppend append) {
        removeWaiting(append);
        if (sent.isEmpty() || sent.getLast().number < append.number) {
            sent.add(append);
        } else {
            insertSent(append);
        }
        conditionalSentCount += append.isConditional() ? 1 : 0;
    }

    private void insertSent(PendingAppend append) {
        var later = new ArrayDeque<PendingAppend>();
        while (!sent.isEmpty() && sent.getLast().number > append.number) {
            later.addFirst(sent.removeLast());
        }
        sent.add(append);
        sent.addAll(later);
    }

    void answered(PendingAppend append) {
        sent.remove(append);
        conditionalSentCount -= append.isConditional() ? 1 : 0;
    }

    void stored(PendingAppend append) {
        storedNumber = Math.max(storedNumber, append.number);
    }

    void putBack(PendingAppend append) {
        waitingAgain.put(append.number, append);
    }

    void park(PendingAppend append) {
        removeWaiting(append);
        parked.put(append.number, append);
    }

    void unpark() {
        waitingAgain.putAll(parked);
        parked.clear();
    }

    /** Removes an answered append; one in flight stays until its reply. */
    void forget(PendingAppend append) {
        removeWaiting(append);
        parked.remove(append.number);
    }

    private void removeWaiting(PendingAppend append) {
        if (!unsent.isEmpty() && unsent.getFirst().number <= append.number) {
            unsent.remove(append);
        } else {
            waitingAgain.remove(append.number);
        }
    }

    /** The one that times out first, approximately; null: there is none. */
    PendingAppend firstDue() {
        for (PendingAppend append : sent) {
            if (!append.isSettled()) {
                return append;
            }
        }
        if (!parked.isEmpty()) {
            return parked.firstEntry().getValue();
        }
        return isAnyWaiting() ? firstWaiting() : null;
    }

    List<PendingAppend> sentAndDue(long nowNanos) {
        return sent.stream().filter(append -> append.isDue(nowNanos)).toList();
    }

    List<PendingAppend> unsentAndDue(long nowNanos) {
        var due = new ArrayList<>(waiting());
        due.addAll(parked.values());
        due.removeIf(append -> !append.isDue(nowNanos));
        return due;
    }
}
