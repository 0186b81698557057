package io.walrus.node.operation.group;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentPart;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.read.TopicOffsets;
import io.walrus.node.segment.read.TopicReads;
import io.walrus.node.task.Stages;
import io.walrus.protocol.Partition;
import io.walrus.report.GroupReport;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.LongSupplier;

/** Puts together what a group knows and what its topic has. */
final class GroupReporter {

    private final ClusterMetadata view;
    private final Groups.Node node;
    private final LongSupplier clockMillis;

    GroupReporter(ClusterMetadata view, Groups.Node node, LongSupplier clockMillis) {
        this.view = view;
        this.node = node;
        this.clockMillis = clockMillis;
    }

    CompletionStage<GroupReport> report(GroupCoordinator coordinator) {
        GroupOfTopic group = coordinator.group();
        TopicMetadata topic = group.topicIn(view);
        GroupCounts counts = coordinator.counts();
        GroupSettings settings = coordinator.store().with(GroupState::settings);
        CursorPosition next = PackedPlace.position(coordinator.store().with(GroupState::next));
        CursorPosition first = PackedPlace.position(counts.first());
        long missed = coordinator.store().with(state -> missed(state, topic));
        StoredState store = coordinator.store();
        BiFunction<Long, Long, GroupReport> report =
                (fresh, age) -> {
                    OptionalLong start = store.with(GroupState::start);
                    return new GroupReport(
                            topic.partitions() > 1
                                    ? Partition.of(topic.name()).name()
                                    : topic.name(),
                            group.name(),
                            fresh + counts.returned(),
                            store.with(state -> state.pending().blocked()),
                            counts.delayed(),
                            counts.taken(),
                            counts.overdue(),
                            counts.redelivered(),
                            counts.deadLetters(),
                            missed,
                            age,
                            first.segment(),
                            first.offset(),
                            settings.maxDeliveries(),
                            settings.deadLetters(),
                            store.with(GroupState::isByKey),
                            group.topic().id(),
                            group.id(),
                            coordinator.sinceTakeMillis(),
                            coordinator.sinceAckMillis(),
                            start.isPresent() ? PackedPlace.segment(start.getAsLong()) : null,
                            start.isPresent() ? PackedPlace.offset(start.getAsLong()) : null,
                            PackedPlace.segment(store.with(GroupState::next)),
                            0,
                            counts.lastDeliveries());
                };
        return entriesFrom(topic, TopicReads.skipSealedEnds(topic, next))
                .thenCombine(age(topic, PackedPlace.position(counts.firstUndelayed())), report);
    }

    private static long missed(GroupState state, TopicMetadata topic) {
        CursorPosition next = PackedPlace.position(state.next());
        var afterAll = new CursorPosition(topic.lastSegment().number() + 1, 0);
        return state.missed() + topic.missedBetween(next, afterAll);
    }

    private CompletionStage<Long> entriesFrom(TopicMetadata topic, CursorPosition next) {
        Map<Integer, CompletableFuture<Long>> unsealed = new HashMap<>();
        for (SegmentMetadata segment : topic.segments()) {
            if (segment.count().isEmpty()) {
                unsealed.put(segment.number(), count(topic, segment, next).toCompletableFuture());
            }
        }
        return Stages.all(unsealed.values())
                .thenApply(
                        all ->
                                TopicOffsets.readable(
                                        topic, segment -> unsealed.get(segment.number()).join()))
                .thenCompose(
                        entries ->
                                node.lag(
                                        topic,
                                        entries,
                                        TopicOffsets.offsetIn(entries, topic, next)));
    }

    /**
     * Fails if the segment's leader cannot be asked: the group would look as if it had nothing to
     * do.
     */
    private CompletionStage<Long> count(
            TopicMetadata topic, SegmentMetadata unsealed, CursorPosition next) {
        return unsealed.number() < next.segment() || unsealed.isMissing(view)
                ? CompletableFuture.completedStage(0L)
                : node.endOf(new SegmentId(topic.name(), unsealed.number()));
    }

    private CompletionStage<Long> age(TopicMetadata topic, CursorPosition first) {
        CursorPosition at = TopicReads.skipSealedEnds(topic, first);
        SegmentPart part = topic.partFrom(at.segment()).orElse(null);
        if (part == null) {
            return CompletableFuture.completedStage(0L);
        }
        SegmentMetadata segment = part.segment();
        // The rest of the segment may consist of holes.
        boolean mayHaveHoles =
                segment.compacted().isPresent()
                        || (topic.transactions().isPresent() && topic.isStable(segment.number()));
        Optional<SegmentMetadata> next =
                mayHaveHoles ? topic.segmentAfter(segment.number()) : Optional.empty();
        return node.timeOf(new SegmentId(topic.name(), segment.number()), part.storedOffsetOf(at))
                .thenApply(time -> Math.max(0, clockMillis.getAsLong() - time))
                .exceptionallyCompose(
                        unknownOrNone ->
                                next.isPresent()
                                        ? age(topic, new CursorPosition(next.get().number(), 0))
                                        : CompletableFuture.completedStage(0L));
    }
}
