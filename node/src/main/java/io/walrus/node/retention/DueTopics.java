package io.walrus.node.retention;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Decides which topics the next pass of retention checks. A topic is either due, or sleeps until a
 * deadline, an append or a change of its metadata. Thread-safe; the lock guards all changes.
 */
final class DueTopics {

    private record Deadline(long millis, String topic) {}

    private final NavigableSet<String> due = new TreeSet<>();

    /** Read without the lock for every acknowledged append. */
    private final Map<String, Deadline> sleeping = new ConcurrentHashMap<>();

    private final NavigableSet<Deadline> deadlines =
            new TreeSet<>(
                    Comparator.comparingLong(Deadline::millis).thenComparing(Deadline::topic));

    /** Makes a topic due. */
    synchronized void add(String topic) {
        remove(topic);
        due.add(topic);
    }

    synchronized void remove(String topic) {
        due.remove(topic);
        Deadline deadline = sleeping.remove(topic);
        if (deadline != null) {
            deadlines.remove(deadline);
        }
    }

    /** Makes a topic due if it sleeps. */
    void wake(String topic) {
        if (sleeping.containsKey(topic)) {
            add(topic);
        }
    }

    /** Returns the topics that are due, including those whose deadlines are not after this time. */
    synchronized List<String> at(long nowMillis) {
        while (!deadlines.isEmpty() && deadlines.first().millis() <= nowMillis) {
            add(deadlines.first().topic());
        }
        return List.copyOf(due);
    }

    /**
     * Call it before reading a topic's entries, so that any later append makes the topic due again.
     */
    synchronized void beginCheck(String topic) {
        if (!due.contains(topic)) {
            sleep(new Deadline(Long.MAX_VALUE, topic));
        }
    }

    /** Sets the deadline of a topic, unless it was woken or removed during its check. */
    synchronized void endCheck(String topic, long deadlineMillis) {
        if (sleeping.containsKey(topic)) {
            deadlines.remove(sleeping.get(topic));
            sleep(new Deadline(deadlineMillis, topic));
        }
    }

    private void sleep(Deadline deadline) {
        sleeping.put(deadline.topic(), deadline);
        deadlines.add(deadline);
    }
}
