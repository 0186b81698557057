package io.walrus.node.adapter.verb;

import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.walrus.client.OffsetRange;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentPart;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.read.EntryCounter;
import io.walrus.node.operation.read.ReadErrors;
import io.walrus.node.operation.read.SegmentReader;
import io.walrus.node.operation.read.TopicOffsets;
import io.walrus.node.plane.ReplyCodec;
import io.walrus.node.plane.ReplyCodecs;
import io.walrus.node.routing.RequestForwarder;
import io.walrus.node.routing.RoutedRequest;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/** Answers LOCATE, OFFSETOF, OFFSETS and COUNT, the questions about topic offsets. */
final class OffsetHandlers {

    private final RequestForwarder forwarder;
    private final MetadataService metadata;
    private final SegmentReader reads;
    private final EntryCounter counter;

    OffsetHandlers(
            RequestForwarder forwarder,
            MetadataService metadata,
            SegmentReader reads,
            EntryCounter counter) {
        this.forwarder = forwarder;
        this.metadata = metadata;
        this.reads = reads;
        this.counter = counter;
    }

    void locate(TopicMetadata topic, RecordCommand.Locate locate, RoutedRequest request) {
        long wanted = topic.afterRemovedHoles(locate.topicOffset());
        long start = TopicOffsets.startOf(topic);
        if (wanted < start) {
            request.answer()
                    .accept(
                            new Reply.Err(
                                    ErrorCode.GONE,
                                    "offset %d of %s was removed; the oldest remaining offset is %d"
                                            .formatted(wanted, topic.name(), start)));
            return;
        }
        Optional<CursorPosition> found = TopicOffsets.placeOf(topic, wanted);
        if (found.isEmpty()) {
            forwarder.refuse(request, TopicOffsets.unknown(metadata.view(), topic));
            return;
        }
        CursorPosition place = found.get();
        if (place.segment() < topic.lastSegment().number()) {
            request.answer().accept(new Reply.Place(place.segment(), place.offset()));
            return;
        }
        atEnd(
                topic,
                request,
                ReplyCodecs.PLACE,
                count -> {
                    if (place.offset() > count) {
                        throw new RefusedException(
                                ErrorCode.BAD_REQUEST,
                                "the offset must not be beyond the end of %s, which is %d, got %d"
                                        .formatted(
                                                topic.name(),
                                                wanted - place.offset() + count,
                                                wanted));
                    }
                    return place;
                });
    }

    void offsetOf(TopicMetadata topic, RecordCommand.OffsetOf asked, RoutedRequest request) {
        var place = new CursorPosition(asked.segment(), asked.offset());
        reads.confirm(topic, place)
                .whenComplete(
                        (confirmed, failure) -> {
                            if (failure == null) {
                                answerOffset(topic, place, request);
                            } else {
                                forwarder.refuse(request, failure);
                            }
                        });
    }

    private void answerOffset(TopicMetadata topic, CursorPosition place, RoutedRequest request) {
        OptionalLong base = TopicOffsets.baseOf(topic, place.segment());
        long countMax =
                topic.partFrom(place.segment())
                        .filter(part -> part.number() == place.segment())
                        .map(SegmentPart::count)
                        .orElse(OptionalLong.empty())
                        .orElse(Long.MAX_VALUE - base.orElse(0));
        if (place.offset() > countMax) {
            request.answer()
                    .accept(
                            new Reply.Err(
                                    ErrorCode.BAD_REQUEST,
                                    "the offset in segment %d of %s must be at most %d, got %d"
                                            .formatted(
                                                    place.segment(),
                                                    topic.name(),
                                                    countMax,
                                                    place.offset())));
        } else if (base.isPresent()) {
            request.answer()
                    .complete(
                            ReplyCodecs.OFFSET, TopicOffsets.offsetOf(topic, place).orElseThrow());
        } else if (topic.isRemoved(place.segment())) {
            request.answer().accept(ReadErrors.removed(topic, place.segment()));
        } else if (topic.partFrom(place.segment()).isEmpty()) {
            forwarder.answerUnknownSegment(request, StoredSegment.of(topic, place.segment()));
        } else {
            forwarder.refuse(request, TopicOffsets.unknown(metadata.view(), topic));
        }
    }

    void offsets(TopicMetadata topic, RecordCommand.Offsets offsets, RoutedRequest request) {
        int last = topic.lastSegment().number();
        OptionalLong base = TopicOffsets.baseOf(topic, last);
        if (base.isEmpty()) {
            forwarder.refuse(request, TopicOffsets.unknown(metadata.view(), topic));
            return;
        }
        atEnd(
                topic,
                request,
                ReplyCodecs.OFFSETS,
                count -> new OffsetRange(TopicOffsets.startOf(topic), base.getAsLong() + count));
    }

    void count(TopicMetadata topic, RecordCommand.Count asked, RoutedRequest request) {
        if (TopicOffsets.firstSealing(topic).isPresent()) {
            forwarder.refuse(request, TopicOffsets.unknown(metadata.view(), topic));
            return;
        }
        forwarder.answer(
                request,
                reads.endOf(new SegmentId(topic.name(), topic.lastSegment().number()))
                        .thenApply(open -> TopicOffsets.readable(topic, segment -> open))
                        .thenApply(
                                all ->
                                        all.withOffsets(
                                                all.start(), Math.min(all.end(), asked.to())))
                        .thenCompose(range -> counter.count(topic, range, asked.from())),
                OffsetHandlers::replyOf);
    }

    private static Reply replyOf(EntryCounter.Count count) {
        return new Reply.Json(
                JsonObject.of("entries", count.entries(), "exact", count.isExact()).encode());
    }

    /** Only the holder of the lease knows that the topic does not continue in a later segment. */
    private <T> void atEnd(
            TopicMetadata topic,
            RoutedRequest request,
            ReplyCodec<T> codec,
            Function<Long, T> ofCount) {
        SegmentMetadata last = topic.lastSegment();
        forwarder.toLeader(
                request,
                topic,
                () ->
                        forwarder.complete(
                                request,
                                codec,
                                Future.fromCompletionStage(
                                                reads.endHere(
                                                        StoredSegment.of(topic, last.number()),
                                                        last))
                                        .map(ofCount)));
    }
}
