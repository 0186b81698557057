package io.walrus.it.history;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.KeyedEntry;
import io.walrus.it.history.HistoryChecker.Report;
import io.walrus.it.history.Operation.Put;
import io.walrus.it.history.Operation.Scan;
import io.walrus.it.history.Operation.Work;
import io.walrus.it.history.Operation.WorkStep;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * One group: each entry is acknowledged, or comes again, or is a dead letter; and what was
 * acknowledged does not come again.
 */
final class GroupCheck {
    private final TopicHistory topic;
    private final GroupHistory group;
    private final List<Work> byStart;
    private final RetentionRules retention;
    private final Report report;

    GroupCheck(TopicHistory topic, GroupHistory group, RetentionRules retention, Report report) {
        this.topic = topic;
        this.group = group;
        this.byStart = group.requests();
        this.retention = retention;
        this.report = report;
    }

    void run() {
        doneNeverReturns();
        forgetsNothing();
        if (byStart.stream().anyMatch(work -> work.step() == WorkStep.IN_ORDER)) {
            keysWait();
        }
    }

    /**
     * Nobody gets an entry before somebody has begun to acknowledge all earlier ones of its key, or
     * they are dead letters, whose time is not known.
     */
    private void keysWait() {
        Map<String, List<Work>> taken = new HashMap<>();
        for (Work work : byStart) {
            for (String value : work.values()) {
                if (work.step() == WorkStep.TAKEN) {
                    taken.computeIfAbsent(value, unseen -> new ArrayList<>()).add(work);
                }
            }
        }
        for (List<String> sameKey : valuesByKey().values()) {
            for (int i = 1; i < sameKey.size(); i++) {
                String earlier = sameKey.get(i - 1);
                long from = group.settledFrom(earlier);
                for (Work work : taken.getOrDefault(sameKey.get(i), List.of())) {
                    if (work.call().endStamp() < from && !maySkip(topic.putOf(earlier), work)) {
                        report.add(
                                Defect.KEY_OVERTAKEN,
                                "%s gave out %s, and %s was not done"
                                        .formatted(title(), sameKey.get(i), earlier),
                                work);
                    }
                }
            }
        }
    }

    /** Of entries whose place is known, in the order of the topic. */
    private Map<String, List<String>> valuesByKey() {
        var byPlace = new TreeMap<Place, String>();
        for (Put put : topic.puts()) {
            topic.placeOf(put.value()).ifPresent(place -> byPlace.put(place, put.value()));
        }
        Map<String, List<String>> byKey = new HashMap<>();
        for (String value : byPlace.values()) {
            KeyedEntry.read(Buffer.buffer(value))
                    .ifPresent(
                            entry ->
                                    byKey.computeIfAbsent(entry.key(), key -> new ArrayList<>())
                                            .add(value));
        }
        return byKey;
    }

    private void doneNeverReturns() {
        Map<String, Work> doneBy = new HashMap<>();
        for (Work work : byStart) {
            if (work.step() == WorkStep.ACKNOWLEDGED) {
                work.values().stream()
                        .filter(value -> !group.mayUseOldReceipt(work, value))
                        .forEach(value -> doneBy.merge(value, work, GroupCheck::firstToEnd));
            }
        }
        for (Work work : byStart) {
            for (String value : work.values()) {
                Work done = doneBy.get(value);
                if (work.step() == WorkStep.TAKEN
                        && done != null
                        && done.call().endedBefore(work.call())) {
                    report.add(
                            Defect.DONE_CAME_AGAIN,
                            title() + " gave out " + value + ", which was acknowledged",
                            done,
                            work);
                }
            }
        }
    }

    private static Work firstToEnd(Work one, Work other) {
        return one.call().endStamp() <= other.call().endStamp() ? one : other;
    }

    /** Where nothing is left, all that was acknowledged to its writer before is done or dead. */
    private void forgetsNothing() {
        for (Work end : byStart) {
            if (end.step() == WorkStep.NOTHING_LEFT) {
                topic.puts().stream()
                        .filter(put -> put.isAcked() && put.call().endedBefore(end.call()))
                        .filter(put -> group.settledFrom(put.value()) == Call.NEVER)
                        .filter(put -> !maySkip(put, end))
                        .forEach(
                                put ->
                                        report.add(
                                                Defect.LOST,
                                                title()
                                                        + " has nothing left, and nobody has done "
                                                        + put.value(),
                                                put,
                                                end));
                return;
            }
        }
    }

    private boolean maySkip(Put put, Work by) {
        return retention.maySkip(put, by.call().endStamp(), group.existsSince());
    }

    /** Checks that retention did not remove entries that it had to keep for this group. */
    void keptUnread(Scan scan, List<Put> removed) {
        long stamp = scan.call().endStamp();
        if (stamp > group.span().to()) {
            return;
        }
        long since = group.existsSince();
        for (Put put : removed) {
            if (put.isAcked()
                    && put.call().endedBefore(scan.call())
                    && group.settledFrom(put.value()) > stamp
                    && !retention.mayRemove(put, stamp, since)) {
                report.add(
                        Defect.LOST,
                        "retention removed %s, which %s had not done"
                                .formatted(put.value(), title()),
                        put,
                        scan);
            }
        }
    }

    private String title() {
        return "group " + group.name();
    }
}
