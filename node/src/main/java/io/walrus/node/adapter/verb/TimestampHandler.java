package io.walrus.node.adapter.verb;

import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.read.SegmentReader;
import io.walrus.node.plane.IndexedTimestamp;
import io.walrus.node.plane.ReplyCodecs;
import io.walrus.node.routing.RoutedRequest;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.read.SegmentReads;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TimestampCommand;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Answers TIMEIN from the index of any replica. It never fails or waits, because a search without
 * an index reads the segment, which reports whatever is wrong with it.
 */
final class TimestampHandler {

    private static final Reply NO_INDEX = ReplyCodecs.TIMESTAMP.encode(Optional.empty());

    private final SegmentReads local;
    private final SegmentReader segments;

    TimestampHandler(SegmentReads local, SegmentReader segments) {
        this.local = local;
        this.segments = segments;
    }

    void lookUp(TopicMetadata topic, TimestampCommand asked, RoutedRequest request) {
        StoredSegment segment = StoredSegment.of(topic, asked.segment());
        if (segment.generation() != asked.generation()) {
            request.answer().accept(NO_INDEX);
            return;
        }
        var unused =
                segments.ask(
                                segment,
                                asked,
                                request.isForwarded(),
                                NO_INDEX,
                                () -> here(segment, asked))
                        .exceptionally(failure -> NO_INDEX)
                        .thenAccept(request.answer());
    }

    private CompletionStage<Reply> here(StoredSegment segment, TimestampCommand asked) {
        return local.offsetAtTimestamp(segment, asked.offset(), asked.epochMillis())
                .thenCombine(
                        local.maxTimestamp(segment, asked.offset()),
                        (offset, latest) ->
                                offset.isEmpty() || latest.isEmpty()
                                        ? NO_INDEX
                                        : ReplyCodecs.TIMESTAMP.encode(
                                                Optional.of(
                                                        new IndexedTimestamp(
                                                                offset.getAsLong(),
                                                                latest.getAsLong()))));
    }
}
