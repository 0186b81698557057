package io.walrus.node.task;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Decides which topics a {@link JobRunner} checks next. A topic is either due, or sleeps until a
 * deadline, an append or a change of its metadata. Thread-safe; the lock guards all changes.
 */
public final class DueTopics {

    private record Deadline(long millis, String topic, boolean endsAtAppend) {}

    private final NavigableSet<String> due = new TreeSet<>();

    /** Read without the lock for every acknowledged append. */
    private final Map<String, Deadline> sleeping = new ConcurrentHashMap<>();

    private final NavigableSet<Deadline> deadlines =
            new TreeSet<>(
                    Comparator.comparingLong(Deadline::millis).thenComparing(Deadline::topic));

    /** Makes a topic due. */
    synchronized void add(String topic) {
        forget(topic);
        due.add(topic);
    }

    /** Forgets a topic, unless it is due. */
    synchronized void forget(String topic) {
        Deadline deadline = sleeping.remove(topic);
        if (deadline != null) {
            deadlines.remove(deadline);
        }
    }

    boolean isSleeping(String topic) {
        return sleeping.containsKey(topic);
    }

    /** Makes a topic due if it sleeps until its next append. */
    public void wakeForAppend(String topic) {
        Deadline deadline = sleeping.get(topic);
        if (deadline != null && deadline.endsAtAppend()) {
            add(topic);
        }
    }

    /** Makes all sleeping topics due, and returns whether any topic is due now. */
    public synchronized boolean wakeAll() {
        wakeUntil(Long.MAX_VALUE);
        return !due.isEmpty();
    }

    private void wakeUntil(long millis) {
        while (!deadlines.isEmpty() && deadlines.first().millis() <= millis) {
            add(deadlines.first().topic());
        }
    }

    /** Returns when the next topic is due, or {@link Long#MAX_VALUE} if none has a deadline. */
    synchronized long nextMillis() {
        if (!due.isEmpty()) {
            return 0;
        }
        return deadlines.isEmpty() ? Long.MAX_VALUE : deadlines.first().millis();
    }

    /** Returns the topics that are due, including those whose deadlines are not after this time. */
    synchronized List<String> at(long nowMillis) {
        wakeUntil(nowMillis);
        return List.copyOf(due);
    }

    /**
     * Call it before reading a topic's entries, so that any later append makes the topic due again.
     */
    synchronized void beginCheck(String topic) {
        due.remove(topic);
        sleep(new Deadline(Long.MAX_VALUE, topic, true));
    }

    /** Sets the deadline of a topic, unless it was woken during its check. */
    synchronized void endCheck(String topic, long deadlineMillis) {
        if (sleeping.containsKey(topic)) {
            Deadline before = sleeping.get(topic);
            sleep(new Deadline(deadlineMillis, topic, before.endsAtAppend()));
        }
    }

    /** Lets a topic that is being checked sleep through appends afterwards. */
    public synchronized void ignoreAppends(String topic) {
        sleeping.computeIfPresent(topic, (name, one) -> new Deadline(one.millis(), name, false));
    }

    private void sleep(Deadline deadline) {
        Deadline before = sleeping.put(deadline.topic(), deadline);
        if (before != null) {
            deadlines.remove(before);
        }
        deadlines.add(deadline);
    }
}
