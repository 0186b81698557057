package io.walrus.node.operation.routed;

import io.walrus.client.OffsetRange;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentPart;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.routing.Call;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.read.EntryCounter;
import io.walrus.node.segment.read.ReadErrors;
import io.walrus.node.segment.read.SegmentReader;
import io.walrus.node.segment.read.TopicOffsets;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.write.SegmentWriter;
import io.walrus.node.storage.write.SegmentWriters;
import io.walrus.node.task.Stages;
import io.walrus.protocol.ErrorCode;
import io.walrus.report.EntryCount;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Converts between topic offsets and places, and counts entries. */
public final class RoutedOffsets {

    private final MetadataService metadata;
    private final SegmentReader reads;
    private final EntryCounter counter;
    private final SegmentWriters writers;

    public RoutedOffsets(
            MetadataService metadata,
            SegmentReader reads,
            EntryCounter counter,
            SegmentWriters writers) {
        this.writers = writers;
        this.metadata = metadata;
        this.reads = reads;
        this.counter = counter;
    }

    public void locate(TopicMetadata topic, long topicOffset, Call<CursorPosition> call) {
        long wanted = topic.afterRemovedHoles(topicOffset);
        long start = TopicOffsets.startOf(topic);
        if (wanted < start) {
            call.refuse(
                    ErrorCode.GONE,
                    "offset %d of %s was removed; the oldest remaining offset is %d"
                            .formatted(wanted, topic.name(), start));
            return;
        }
        Optional<CursorPosition> found = TopicOffsets.placeOf(topic, wanted);
        if (found.isEmpty()) {
            call.refuse(TopicOffsets.unknown(metadata.view(), topic));
            return;
        }
        CursorPosition place = found.get();
        if (place.segment() < topic.lastSegment().number()) {
            call.complete(place);
            return;
        }
        atEnd(
                topic,
                call,
                count -> {
                    TopicOffsets.requireUpToEnd(topic, wanted, wanted - place.offset() + count);
                    return place;
                });
    }

    public void offsetOf(TopicMetadata topic, CursorPosition place, Call<Long> call) {
        Stages.onComplete(
                reads.confirm(topic, place),
                confirmed -> answerOffset(topic, place, call),
                call::refuse);
    }

    private void answerOffset(TopicMetadata topic, CursorPosition place, Call<Long> call) {
        OptionalLong base = TopicOffsets.baseOf(topic, place.segment());
        long countMax =
                topic.partFrom(place.segment())
                        .filter(part -> part.number() == place.segment())
                        .map(SegmentPart::count)
                        .orElse(OptionalLong.empty())
                        .orElse(Long.MAX_VALUE - base.orElse(0));
        if (place.offset() > countMax) {
            call.refuse(
                    ErrorCode.BAD_REQUEST,
                    "the offset in segment %d of %s must be at most %d, got %d"
                            .formatted(place.segment(), topic.name(), countMax, place.offset()));
        } else if (base.isPresent()) {
            call.complete(TopicOffsets.offsetOf(topic, place).orElseThrow());
        } else if (topic.isRemoved(place.segment())) {
            call.refuse(ReadErrors.removed(topic, place.segment()));
        } else if (topic.partFrom(place.segment()).isEmpty()) {
            call.refuseUnknownSegment(StoredSegment.of(topic, place.segment()));
        } else {
            call.refuse(TopicOffsets.unknown(metadata.view(), topic));
        }
    }

    public void range(TopicMetadata topic, Call<OffsetRange> call) {
        int last = topic.lastSegment().number();
        OptionalLong base = TopicOffsets.baseOf(topic, last);
        if (base.isEmpty()) {
            call.refuse(TopicOffsets.unknown(metadata.view(), topic));
            return;
        }
        atEnd(
                topic,
                call,
                count -> new OffsetRange(TopicOffsets.startOf(topic), base.getAsLong() + count));
    }

    /** Answers SETTLE. The next leader's view is at least as new as this one's. */
    public void settle(TopicMetadata topic, int partitions, Call<OffsetRange> call) {
        call.toLeader(
                topic,
                () ->
                        Stages.onComplete(
                                settleHere(topic, partitions),
                                settled -> range(topic, call),
                                call::refuse));
    }

    private CompletionStage<?> settleHere(TopicMetadata topic, int partitions) {
        if (topic.partitions() < partitions) {
            return Refusals.caughtUp(metadata)
                    .thenCompose(current -> refuseCount(topic, partitions));
        }
        return settleWrites(topic);
    }

    /**
     * Returns the end of a partition that this node leads, after which it stores no records that
     * were routed by fewer partitions than the view has.
     */
    CompletionStage<Long> settledEnd(TopicMetadata topic) {
        SegmentMetadata last = topic.lastSegment();
        return settleWrites(topic)
                .thenCompose(settled -> reads.endHere(StoredSegment.of(topic, last.number()), last))
                .thenApply(count -> last.baseOffset().orElseThrow() + count);
    }

    private CompletionStage<?> settleWrites(TopicMetadata topic) {
        SegmentWriter writer = writers.find(StoredSegment.of(topic, topic.lastSegment().number()));
        return writer == null
                ? CompletableFuture.completedStage(null)
                : writer.settle().thenAccept(RoutedOffsets::requireSettled);
    }

    private CompletionStage<Void> refuseCount(TopicMetadata topic, int wanted) {
        int found = metadata.view().topic(topic.name()).orElse(topic).partitions();
        return found < wanted
                ? Refusals.failed(
                        ErrorCode.BAD_REQUEST,
                        "expected at least %s partitions of %s, found %s; look the number up again"
                                .formatted(wanted, topic.topicName(), found))
                : CompletableFuture.failedStage(
                        Reason.STALE_VIEW.refusal(
                                "this node has just learned of new partitions; try again"));
    }

    private static void requireSettled(boolean isSettled) {
        if (!isSettled) {
            throw Reason.NOT_LEADER.refusal("the end of the partition is not confirmed; try again");
        }
    }

    public void count(TopicMetadata topic, long from, long to, Call<EntryCount> call) {
        if (TopicOffsets.firstSealing(topic).isPresent()) {
            call.refuse(TopicOffsets.unknown(metadata.view(), topic));
            return;
        }
        call.completeWith(
                reads.endOf(new SegmentId(topic.name(), topic.lastSegment().number()))
                        .thenApply(open -> TopicOffsets.readable(topic, segment -> open))
                        .thenApply(all -> all.withOffsets(all.start(), Math.min(all.end(), to)))
                        .thenCompose(range -> counter.count(topic, range, from, call.requester())));
    }

    /** Only the holder of the lease knows that the topic does not continue in a later segment. */
    private <T> void atEnd(TopicMetadata topic, Call<T> call, Function<Long, T> ofCount) {
        SegmentMetadata last = topic.lastSegment();
        call.onLeader(
                topic,
                () ->
                        reads.endHere(StoredSegment.of(topic, last.number()), last)
                                .thenApply(ofCount));
    }
}
