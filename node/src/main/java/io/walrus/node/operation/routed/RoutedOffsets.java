package io.walrus.node.operation.routed;

import io.walrus.client.OffsetRange;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentPart;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.routing.Call;
import io.walrus.node.segment.read.EntryCounter;
import io.walrus.node.segment.read.ReadErrors;
import io.walrus.node.segment.read.SegmentReader;
import io.walrus.node.segment.read.TopicOffsets;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.Stages;
import io.walrus.protocol.ErrorCode;
import io.walrus.report.EntryCount;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/** Converts between topic offsets and places, and counts entries. */
public final class RoutedOffsets {

    private final MetadataService metadata;
    private final SegmentReader reads;
    private final EntryCounter counter;

    public RoutedOffsets(MetadataService metadata, SegmentReader reads, EntryCounter counter) {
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
