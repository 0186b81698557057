package io.walrus.node.group;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Loss;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.cursor.SegmentReader;
import io.walrus.node.segment.RefusedException;
import io.walrus.protocol.ErrorCode;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Reads a group's state from its own topic: the newest sealed segment in which it is complete.
 *
 * <p>The coordinator then removes the segments before that one. So a segment is passed over only if
 * all its records were read and hold no complete state, or if an operator has given it up. It is
 * never passed over because it could not be read.
 */
final class GroupLoader {

    private final ClusterMetadata view;
    private final GroupOfTopic group;
    private final TopicMetadata topic;
    private final EntrySource records;

    /** The segment that was read last. */
    private volatile int source;

    private volatile boolean hasPassedLoss;

    /**
     * @param topic the group's own, as the view has it
     * @param records its entries
     */
    GroupLoader(
            ClusterMetadata view, GroupOfTopic group, TopicMetadata topic, EntrySource records) {
        this.view = view;
        this.group = group;
        this.topic = topic;
        this.records = records;
    }

    /**
     * The state; empty if the group was not created yet, or {@linkplain #hasPassedLoss has lost
     * it}. Fails with {@code NO_LEADER} while a segment is not sealed or cannot be read to its end,
     * and with {@code GONE} if the newest state is missing.
     */
    CompletionStage<Optional<GroupState>> load() {
        return before(topic.lastSegment().number());
    }

    /** The segment from which {@link #load} has read the state. */
    int source() {
        return source;
    }

    /** Whether {@link #load} has met a segment that lacks records which an operator gave up. */
    boolean hasPassedLoss() {
        return hasPassedLoss;
    }

    private CompletionStage<Optional<GroupState>> before(int number) {
        Optional<SegmentMetadata> known = topic.segment(number - 1);
        if (known.isEmpty()) {
            return hasPassedLoss || topic.firstSegment().baseOffset().orElse(-1) == 0
                    ? CompletableFuture.completedStage(Optional.empty())
                    : lost(
                            "the remaining segments of %s hold no complete state"
                                    .formatted(topic.name()),
                            "Run");
        }
        SegmentMetadata segment = known.get();
        if (lacksRecords(segment)) {
            hasPassedLoss = true;
        }
        if (segment.isGivenUp()) {
            return before(number - 1);
        }
        if (segment.isMissing(view)) {
            return lost(
                    "segment %d of %s was held by nodes %s, which left the cluster or lost their data"
                            .formatted(segment.number(), topic.name(), segment.replicas()),
                    "Bring that data back, or restart the group with %s. To choose its position and settings yourself, run"
                            .formatted(SegmentReader.acceptLoss(group.topic().name())));
        }
        if (segment.state() != SegmentState.SEALED) {
            return retry(
                    "segment %d of %s is not sealed yet".formatted(segment.number(), topic.name()));
        }
        source = segment.number();
        var replay = new GroupReplay();
        return readAll(
                        new CursorPosition(segment.number(), 0),
                        segment.count().orElseThrow(),
                        replay)
                .thenCompose(
                        read ->
                                replay.state().isPresent()
                                        ? CompletableFuture.completedStage(replay.state())
                                        : before(number - 1));
    }

    /**
     * Whether records of the segment were given up. A restore by version 0.2.0 shows that only as
     * an empty segment on no node.
     */
    static boolean lacksRecords(SegmentMetadata segment) {
        return segment.loss() != Loss.NONE
                || (segment.isSealedEmpty() && segment.leaderNode() == 0);
    }

    private CompletionStage<Void> readAll(CursorPosition from, long count, GroupReplay replay) {
        if (from.offset() >= count) {
            return CompletableFuture.completedStage(null);
        }
        int wanted = (int) Math.min(EntrySource.ENTRIES_MAX, count - from.offset());
        return records.read(from, wanted, EntrySource.BYTES_MAX)
                .thenCompose(
                        found -> {
                            if (!found.from().equals(from) || found.entries().isEmpty()) {
                                return retry(
                                        "expected %d records in segment %d of %s, but could read only %d"
                                                .formatted(
                                                        count,
                                                        from.segment(),
                                                        topic.name(),
                                                        from.offset()));
                            }
                            found.entries().forEach(replay::add);
                            return readAll(found.next(), count, replay);
                        });
    }

    private <T> CompletionStage<T> retry(String cause) {
        return CompletableFuture.failedStage(
                new RefusedException(
                        ErrorCode.NO_LEADER,
                        "the state of %s is not available yet: %s; try again"
                                .formatted(group, cause)));
    }

    private <T> CompletionStage<T> lost(String cause, String advice) {
        String names = group.topic().name() + " " + group.name();
        return CompletableFuture.failedStage(
                new RefusedException(
                        ErrorCode.GONE,
                        ("the state of %s is lost: %s. The topic's entries are not affected. %s"
                                        + " 'walrus group delete %s --yes', then 'walrus group create %s'"
                                        + " with --from set to where the workers should resume")
                                .formatted(group, cause, advice, names, names)));
    }
}
