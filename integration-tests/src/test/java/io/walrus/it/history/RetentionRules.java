package io.walrus.it.history;

import io.walrus.it.history.Operation.Keep;
import io.walrus.it.history.Operation.Put;
import io.walrus.it.history.Operation.PutAnswer;
import io.walrus.it.history.Operation.Scan;
import java.util.List;
import java.util.Optional;

/**
 * Decides which entries of one incarnation retention may have removed. An entry may be gone if any
 * rule that was declared by then allows it, because the checker cannot see when a rule was applied.
 */
final class RetentionRules {
    private final TopicHistory topic;
    private final List<Mark> marks;
    private final List<Keep> rules;

    /** The appends that may be in this incarnation, ordered by their start. */
    private final List<Put> candidates;

    RetentionRules(TopicHistory topic, Deletions deletions, List<Mark> marks) {
        this.topic = topic;
        this.marks = marks;
        this.rules = topic.whole().all(Keep.class);
        this.candidates =
                rules.isEmpty()
                        ? List.of()
                        : topic.whole().puts().stream()
                                .filter(put -> !(put.answer() instanceof PutAnswer.Refused))
                                .filter(put -> !deletions.wasDeletedBy(put, topic.span().from()))
                                .toList();
    }

    /**
     * Returns whether an entry may have been removed before a stamp.
     *
     * @param unreadSince since when a cursor or group has existed that has not passed the entry, or
     *     {@link Call#NEVER}. A reader that appears after the entry became removable is too late
     */
    boolean mayRemove(Put put, long stamp, long unreadSince) {
        for (Keep rule : rules) {
            long from = Math.max(rule.call().startStamp(), displacedFrom(put, rule.entries()));
            if (from < stamp && !(rule.unread() && unreadSince < from)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns whether a reader may have skipped an entry by a stamp. A scan disproves that by
     * finding the entry later, once every node has had time to learn of the removal.
     */
    boolean maySkip(Put put, long stamp, long readerSince) {
        if (!mayRemove(put, stamp, readerSince)) {
            return false;
        }
        long knownToAll = Mark.mustWorkAfter(marks, stamp);
        return topic.scans().stream()
                .filter(scan -> knownToAll < scan.call().startStamp())
                .noneMatch(scan -> TopicHistory.valuesRead(scan).contains(put.value()));
    }

    /** Returns whether a scan found enough entries for some rule to have removed older ones. */
    boolean mayHaveShortened(Scan scan) {
        return rules.stream()
                .anyMatch(
                        rule ->
                                rule.call().startStamp() < scan.call().endStamp()
                                        && rule.entries() <= scan.entries().size());
    }

    /** Returns the earliest time at which later segments may have held this many entries. */
    private long displacedFrom(Put put, long count) {
        long stamp = put.call().startStamp();
        Optional<Place> place = topic.placeOf(put.value());
        long found = 0;
        for (int i = 0; i < candidates.size() && found < count; i++) {
            Put other = candidates.get(i);
            if (mayBeInLaterSegment(other, put, place)) {
                found++;
                stamp = Math.max(stamp, other.call().startStamp());
            }
        }
        return found < count ? Call.NEVER : stamp;
    }

    private boolean mayBeInLaterSegment(Put other, Put put, Optional<Place> place) {
        if ((other.isAcked() && other.call().endedBefore(put.call()))
                || other.value().equals(put.value())) {
            return false;
        }
        return place.flatMap(
                        own -> topic.placeOf(other.value()).map(at -> at.segment() > own.segment()))
                .orElse(true);
    }
}
