package io.walrus.it.history;

import io.walrus.it.history.Operation.DeleteGroup;
import io.walrus.it.history.Operation.Work;
import io.walrus.it.history.Operation.WorkStep;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The requests of one group during a span in which neither it nor its topic was deleted. */
final class GroupHistory {
    private final String name;
    private final Span span;
    private final List<Work> requests;
    private final Map<String, Long> settledStamps = new HashMap<>();
    private final Set<String> takenFromPredecessor = new HashSet<>();

    /**
     * @param deletes all deletes of the group's name that were not refused
     */
    GroupHistory(String name, Span span, TopicHistory topic, List<DeleteGroup> deletes) {
        this.name = name;
        this.span = span;
        this.requests =
                topic.groups().getOrDefault(name, List.of()).stream()
                        .filter(work -> span.contains(work.call()))
                        .toList();
        boolean mayHavePredecessor =
                deletes.stream().anyMatch(delete -> delete.call().startStamp() < span.from());
        long deletedStamp =
                deletes.stream()
                        .filter(
                                delete ->
                                        delete.isDone() && delete.call().endStamp() <= span.from())
                        .mapToLong(delete -> delete.call().startStamp())
                        .max()
                        .orElse(Long.MIN_VALUE);
        for (Work work : topic.whole().groups().getOrDefault(name, List.of())) {
            Call call = work.call();
            if (work.step() == WorkStep.TAKEN) {
                if (mayHavePredecessor && call.startStamp() < span.from()) {
                    work.values().forEach(value -> takenFromPredecessor.add(key(work, value)));
                }
            } else if (call.endStamp() > deletedStamp) {
                // Nobody knows when an entry became a dead letter.
                long stamp = work.step() == WorkStep.DEAD ? 0 : call.startStamp();
                work.values().forEach(value -> settledStamps.merge(value, stamp, Math::min));
            }
        }
    }

    String name() {
        return name;
    }

    Span span() {
        return span;
    }

    /** Returns the requests that certainly reached this incarnation, ordered by their start. */
    List<Work> requests() {
        return requests;
    }

    /** Returns when the group was first known to exist, or {@link Call#NEVER}. */
    long existsSince() {
        return requests.stream().mapToLong(work -> work.call().endStamp()).min().orElse(Call.NEVER);
    }

    /** Returns the earliest time at which an entry may be done or dead, or {@link Call#NEVER}. */
    long settledFrom(String value) {
        return settledStamps.getOrDefault(value, Call.NEVER);
    }

    /** Returns whether a worker may hold a receipt for the entry from a deleted group. */
    boolean mayUseOldReceipt(Work acknowledgement, String value) {
        return takenFromPredecessor.contains(key(acknowledgement, value));
    }

    private static String key(Work work, String value) {
        return work.call().client() + " " + value;
    }
}
