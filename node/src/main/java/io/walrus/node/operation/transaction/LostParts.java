package io.walrus.node.operation.transaction;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.Loss;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.transaction.TransactionState.Unfinished;
import io.walrus.node.storage.format.StoredTopic;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Finds out from the metadata whether a transaction may have lost a change. A participant joins
 * before it stores one, so only the segments from that moment on matter.
 */
final class LostParts {
    /** Stands for a participant whose first segment was not recorded. */
    static final int UNKNOWN_SEGMENT = 0;

    private static final long CLOCK_ERROR_MILLIS_MAX = TimeUnit.HOURS.toMillis(1);

    private LostParts() {}

    /**
     * Returns the first segment that matters to a participant that joins now. An old view errs on
     * the safe side.
     */
    static int firstSegmentOf(ClusterMetadata view, Participant participant) {
        List<SegmentMetadata> segments = segmentsOf(view, participant);
        int first = segments.size() - 1;
        // A cursor's target may be in an earlier segment whose count is not final.
        while (participant.cursor() != null
                && first > 0
                && segments.get(first).baseOffset().isEmpty()) {
            first--;
        }
        return first < 0 ? UNKNOWN_SEGMENT : segments.get(first).number();
    }

    /** Describes the first loss that may have taken a part of the transaction. */
    static Optional<String> find(ClusterMetadata view, Unfinished transaction) {
        for (Participant one : transaction.participants.values()) {
            if (isReplaced(view, transaction, one)) {
                return Optional.of(one.topic() + " was deleted, and restored or created again");
            }
        }
        return findInSegments(view, transaction);
    }

    /** Like {@link #find}, but ignores replaced topics. */
    static Optional<String> findInSegments(ClusterMetadata view, Unfinished transaction) {
        for (Participant one : transaction.participants.values()) {
            for (SegmentMetadata segment : segmentsSinceJoin(view, transaction, one)) {
                if (segment.loss() != Loss.NONE || segment.isMissing(view)) {
                    return Optional.of(
                            "segment %d of %s may have lost entries"
                                    .formatted(segment.number(), one.topic()));
                }
            }
        }
        return Optional.empty();
    }

    /**
     * Returns whether a segment is known to have been cut short, perhaps between the changes and
     * their marker.
     */
    static boolean mayLackMarker(ClusterMetadata view, Unfinished transaction) {
        return transaction.participants.values().stream()
                .filter(one -> transaction.firstSegmentOf(one) != UNKNOWN_SEGMENT)
                .flatMap(one -> segmentsSinceJoin(view, transaction, one).stream())
                .anyMatch(segment -> segment.loss() == Loss.TAIL);
    }

    /**
     * Returns the first offset that was reused after a loss. A cursor that passed it would skip
     * unread entries.
     */
    static long firstReusedOffset(
            ClusterMetadata view, Unfinished transaction, Participant participant) {
        if (transaction.firstSegmentOf(participant) == UNKNOWN_SEGMENT) {
            return Long.MAX_VALUE;
        }
        return segmentsSinceJoin(view, transaction, participant).stream()
                .filter(one -> one.loss() == Loss.TAIL || (one.isGivenUp() && one.isSealedEmpty()))
                .flatMapToLong(one -> one.endOffset().stream())
                .findFirst()
                .orElse(Long.MAX_VALUE);
    }

    /**
     * A deleted topic takes its part with it. But readers would miss that part in a successor that
     * is restored, or that has the transaction's later changes.
     */
    private static boolean isReplaced(
            ClusterMetadata view, Unfinished transaction, Participant participant) {
        TopicMetadata now = view.topics().get(participant.topic().name());
        if (now == null || now.id() <= participant.topic().id()) {
            return false;
        }
        return now.segmentAfterRestore().isPresent()
                || transaction.includes(Participant.of(StoredTopic.of(now)));
    }

    /** Searches from the end, so that the cost does not grow with the topic's history. */
    private static List<SegmentMetadata> segmentsSinceJoin(
            ClusterMetadata view, Unfinished transaction, Participant participant) {
        int joined = transaction.firstSegmentOf(participant);
        Predicate<SegmentMetadata> isEarlier =
                joined == UNKNOWN_SEGMENT
                        ? segment ->
                                endsBefore(
                                        segment,
                                        transaction.begun.startMillis() - CLOCK_ERROR_MILLIS_MAX)
                        : segment -> segment.number() < joined;
        List<SegmentMetadata> segments = segmentsOf(view, participant);
        int first = segments.size();
        while (first > 0 && !isEarlier.test(segments.get(first - 1))) {
            first--;
        }
        return segments.subList(first, segments.size());
    }

    private static boolean endsBefore(SegmentMetadata segment, long millis) {
        return segment.loss() != Loss.TAIL
                && segment.size()
                        .filter(size -> size.newestMillis() > 0 && size.newestMillis() < millis)
                        .isPresent();
    }

    private static List<SegmentMetadata> segmentsOf(ClusterMetadata view, Participant participant) {
        return participant.topic().knownIn(view).map(TopicMetadata::segments).orElse(List.of());
    }
}
