package io.walrus.it.history;

import io.walrus.it.history.HistoryChecker.Report;
import io.walrus.it.history.Operation.PlacedValue;
import io.walrus.it.history.Operation.Put;
import io.walrus.it.history.Operation.Scan;
import io.walrus.it.history.Operation.SealSeen;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;

/** A walk over the topic finds all that was acknowledged or read before it, dense and in order. */
final class ScanCheck {
    private final TopicHistory topic;
    private final RetentionRules retention;
    private final Report report;

    ScanCheck(TopicHistory topic, RetentionRules retention, Report report) {
        this.topic = topic;
        this.retention = retention;
        this.report = report;
    }

    /**
     * @param onRemoved receives each scan with the entries that it missed because of retention
     */
    void run(BiConsumer<Scan, List<Put>> onRemoved) {
        for (Scan scan : topic.scans()) {
            Set<String> found = new HashSet<>();
            scan.entries().forEach(entry -> found.add(entry.value()));
            List<Put> removed = removedPrefix(scan, found);
            onRemoved.accept(scan, removed);
            removed.forEach(put -> found.add(put.value()));
            findsWhatWasAcked(scan, found);
            findsWhatWasRead(scan, found);
            isDense(scan);
            sealedSegmentsAreFull(scan);
        }
        isInOrder();
    }

    /** Returns the missing entries that may have been in segments that retention removed. */
    private List<Put> removedPrefix(Scan scan, Set<String> found) {
        if (!retention.mayHaveShortened(scan)) {
            return List.of();
        }
        List<Put> kept =
                found.stream()
                        .map(topic::putOf)
                        .filter(put -> put != null && put.isAcked())
                        .toList();
        long firstAckStamp =
                kept.stream().mapToLong(put -> put.call().endStamp()).min().orElse(Call.NEVER);
        return topic.puts().stream()
                .filter(put -> !found.contains(put.value()))
                .filter(put -> put.call().startStamp() < firstAckStamp)
                .filter(
                        put ->
                                topic.placeOf(put.value())
                                        .map(place -> place.segment() < firstSegment(scan))
                                        .orElse(true))
                .filter(put -> retention.mayRemove(put, scan.call().endStamp(), Call.NEVER))
                .toList();
    }

    private static long firstSegment(Scan scan) {
        return scan.entries().isEmpty() ? Long.MAX_VALUE : scan.entries().get(0).place().segment();
    }

    private void findsWhatWasAcked(Scan scan, Set<String> found) {
        for (Put put : topic.puts()) {
            if (put.isAcked()
                    && put.call().endedBefore(scan.call())
                    && !found.contains(put.value())) {
                report.add(
                        Defect.LOST,
                        put.value() + " was acknowledged and is not in the topic",
                        put,
                        scan);
            }
        }
    }

    /** An entry that one client has read is visible to all, also if its append was unknown. */
    private void findsWhatWasRead(Scan scan, Set<String> found) {
        Set<String> reported = new HashSet<>();
        for (Operation read : topic.operations()) {
            TopicHistory.valueRead(read)
                    .filter(value -> read.call().endedBefore(scan.call()) && !found.contains(value))
                    .filter(value -> wasWrittenUnacked(value) && reported.add(value))
                    .ifPresent(
                            value ->
                                    report.add(
                                            Defect.LOST,
                                            value + " was read and is not in the topic",
                                            read,
                                            scan));
        }
    }

    private boolean wasWrittenUnacked(String value) {
        Put put = topic.putOf(value);
        return put != null && !put.isAcked();
    }

    private void isDense(Scan scan) {
        Place last = null;
        for (PlacedValue entry : scan.entries()) {
            Place place = entry.place();
            boolean next =
                    last != null && place.segment() == last.segment()
                            ? place.offset() == last.offset() + 1
                            : place.offset() == 0
                                    && (last == null || last.segment() < place.segment());
            if (!next) {
                report.add(
                        Defect.OFFSET_LEFT_OUT,
                        "after "
                                + (last == null ? "the start" : last)
                                + " the topic goes on at "
                                + place,
                        scan);
                return;
            }
            last = place;
        }
    }

    private void sealedSegmentsAreFull(Scan scan) {
        Map<Long, Long> countBySegment = new HashMap<>();
        scan.entries()
                .forEach(entry -> countBySegment.merge(entry.place().segment(), 1L, Long::sum));
        Set<Long> reported = new HashSet<>();
        for (SealSeen seal : topic.seals()) {
            long count = countBySegment.getOrDefault(seal.segment(), 0L);
            if (seal.call().endedBefore(scan.call())
                    && count < seal.count()
                    && !(seal.segment() < firstSegment(scan) && retention.mayHaveShortened(scan))
                    && reported.add(seal.segment())) {
                report.add(
                        Defect.SEAL_CHANGED,
                        "segment "
                                + seal.segment()
                                + " was sealed at "
                                + seal.count()
                                + " and holds "
                                + count,
                        seal,
                        scan);
            }
        }
    }

    /**
     * All places that anyone saw, in the order of the log; entries seen twice are another check's.
     */
    private void isInOrder() {
        OrderRule order = new OrderRule(report);
        Set<String> seen = new HashSet<>();
        topic.sightings().stream()
                .sorted(Comparator.comparing(TopicHistory.Sighting::place))
                .filter(
                        sighting ->
                                topic.putOf(sighting.value()) != null && seen.add(sighting.value()))
                .forEach(
                        sighting -> {
                            Put put = topic.putOf(sighting.value());
                            order.mayFollow(put, List.of(sighting.proof()));
                            order.passed(put);
                        });
    }
}
