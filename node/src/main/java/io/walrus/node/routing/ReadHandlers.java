package io.walrus.node.routing;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.cursor.SegmentReader;
import io.walrus.node.cursor.SharedCursors;
import io.walrus.node.storage.ProducerSequence;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.storage.StoredTopic;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Reads entries by position, and finds the position of an entry; no cursor moves. */
final class ReadHandlers {

    private static final int READ_ENTRIES_MAX = 2_000;

    private final RequestForwarder forwarder;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final SegmentReader reads;
    private final SharedCursors cursors;

    ReadHandlers(
            RequestForwarder forwarder,
            MetadataService metadata,
            SegmentStore store,
            SegmentReader reads,
            SharedCursors cursors) {
        this.forwarder = forwarder;
        this.metadata = metadata;
        this.store = store;
        this.reads = reads;
        this.cursors = cursors;
    }

    void fetch(TopicMetadata topic, Command.Fetch fetch, RoutedRequest request) {
        if (refusesTrimmed(topic, fetch.segment(), fetch.offset(), request)) {
            return;
        }
        Optional<SegmentMetadata> salvageable =
                topic.segment(fetch.segment())
                        .filter(segment -> segment.isGivenUp() && segment.isSealedEmpty())
                        .filter(segment -> !segment.isLeaderLost(metadata.view()));
        if (salvageable.isPresent()) {
            salvage(topic, salvageable.get(), fetch, request);
            return;
        }
        forwarder.toHolder(
                request,
                topic,
                fetch.segment(),
                Reply.empty(),
                segment ->
                        store.read(segment, fetch.offset(), 1, 1)
                                .thenApply(entries -> fetched(fetch, entries)));
    }

    /**
     * Reads a segment that was given up before its seal, at the leader that has since returned.
     * These entries have no topic offsets, so only FETCH reaches them.
     */
    private void salvage(
            TopicMetadata topic,
            SegmentMetadata known,
            Command.Fetch fetch,
            RoutedRequest request) {
        StoredSegment held = StoredSegment.of(topic, known.number());
        forwarder.toNode(
                request,
                known.leaderNode(),
                () ->
                        forwarder.answer(
                                request,
                                store.read(held, fetch.offset(), 1, 1),
                                entries ->
                                        entries.isEmpty()
                                                ? SegmentReader.lost(held.id(), known)
                                                : fetched(fetch, entries)));
    }

    /** Answers a request for an entry that is still stored, but lies before the start offset. */
    private static boolean refusesTrimmed(
            TopicMetadata topic, int segment, long offset, RoutedRequest request) {
        var place = new CursorPosition(segment, offset);
        if (topic.isRemoved(segment) || place.compareTo(topic.beginning()) >= 0) {
            return false;
        }
        request.answer()
                .accept(
                        new Reply.Err(
                                ErrorCode.GONE,
                                "the entry at %s of %s was trimmed; the oldest remaining entry is at %s"
                                        .formatted(place, topic.name(), topic.beginning())));
        return true;
    }

    private static Reply fetched(Command.Fetch fetch, List<Buffer> entries) {
        return entries.isEmpty()
                ? Reply.empty()
                : new Reply.Fetched(fetch.offset() + 1, entries.get(0));
    }

    /** Reads one segment for another node; for a client it continues in the next segment. */
    void read(TopicMetadata topic, Command.Read read, RoutedRequest request) {
        read(topic, read, false, request);
    }

    void readRecords(TopicMetadata topic, RecordCommand.Read read, RoutedRequest request) {
        read(
                topic,
                new Command.Read(read.topic(), read.segment(), read.offset(), read.maxBytes()),
                true,
                request);
    }

    private void read(
            TopicMetadata topic, Command.Read read, boolean asRecords, RoutedRequest request) {
        if (request.isForwarded()) {
            forwarder.toHolder(
                    request,
                    topic,
                    read.segment(),
                    new Reply.Batch(read.segment() + 1, 0, List.of()),
                    segment -> readHere(topic, segment, read, asRecords));
        } else if (topic.segment(read.segment()).isEmpty()
                && !topic.isRemoved(read.segment())
                && !isNext(topic, read)) {
            forwarder.answerUnknownSegment(request, StoredSegment.of(topic, read.segment()));
        } else {
            readOn(topic, read, asRecords, request);
        }
    }

    /** A reader may know the next segment before this node does. */
    private static boolean isNext(TopicMetadata topic, Command.Read read) {
        return read.segment() == topic.lastSegment().number() + 1 && read.offset() == 0;
    }

    /**
     * At the end of a sealed segment the reply names the next one, which the sender may not know
     * yet.
     */
    private CompletionStage<Reply> readHere(
            TopicMetadata topic, StoredSegment segment, Command.Read read, boolean asRecords) {
        CompletionStage<List<Buffer>> found =
                asRecords
                        ? reads.recordsHere(
                                segment, read.offset(), READ_ENTRIES_MAX, read.maxBytes())
                        : store.read(segment, read.offset(), READ_ENTRIES_MAX, read.maxBytes());
        return found.thenApply(
                entries ->
                        entries.isEmpty() && !isUnsealed(topic, read.segment())
                                ? new Reply.Batch(read.segment() + 1, 0, entries)
                                : new Reply.Batch(
                                        read.segment(), read.offset() + entries.size(), entries));
    }

    void readTimed(TopicMetadata topic, Command.ReadTimed read, RoutedRequest request) {
        if (refusesTrimmed(topic, read.segment(), read.offset(), request)) {
            return;
        }
        forwarder.toHolder(
                request,
                topic,
                read.segment(),
                Reply.empty(),
                segment ->
                        store.readTimed(segment, read.offset(), READ_ENTRIES_MAX, read.maxBytes())
                                .thenApply(entries -> timed(read, entries)));
    }

    private static Reply timed(Command.ReadTimed read, List<Buffer> entries) {
        return entries.isEmpty()
                ? Reply.empty()
                : new Reply.Batch(read.segment(), read.offset() + entries.size(), entries);
    }

    private void readOn(
            TopicMetadata topic, Command.Read read, boolean asRecords, RoutedRequest request) {
        var from = new CursorPosition(read.segment(), read.offset());
        forwarder.answer(
                request,
                cursors.entries(StoredTopic.of(topic), asRecords)
                        .readAt(from, READ_ENTRIES_MAX, read.maxBytes()),
                step ->
                        new Reply.Batch(
                                step.next().segment(), step.next().offset(), step.entries()));
    }

    void find(TopicMetadata topic, Command.Find find, RoutedRequest request) {
        if (isUnsealed(topic, find.segment())) {
            // The node that sealed the segment may see the seal later than the sender did.
            metadata.catchUp()
                    .thenAccept(
                            isUpToDate ->
                                    StoredTopic.of(topic)
                                            .knownIn(metadata.view())
                                            .filter(now -> !isUnsealed(now, find.segment()))
                                            .ifPresentOrElse(
                                                    now -> find(now, find, request),
                                                    () -> request.answer().accept(unsealed(find))));
            return;
        }
        forwarder.toHolder(
                request,
                topic,
                find.segment(),
                Reply.empty(),
                segment ->
                        store.find(segment, new ProducerSequence(find.producer(), find.sequence()))
                                .thenApply(
                                        offset ->
                                                offset.isPresent()
                                                        ? new Reply.Place(
                                                                find.segment(), offset.getAsLong())
                                                        : Reply.empty()));
    }

    /** What is not sealed may yet get the entry: only its writer can tell then. */
    private static boolean isUnsealed(TopicMetadata topic, int number) {
        return topic.segment(number)
                .filter(segment -> segment.state() != SegmentState.SEALED)
                .isPresent();
    }

    private static Reply unsealed(Command.Find find) {
        return new Reply.Err(
                ErrorCode.NO_LEADER,
                "segment %d is not sealed yet; if it is still open, resend the append to it, otherwise try again later"
                        .formatted(find.segment()));
    }

    void placeAt(TopicMetadata topic, Command.PlaceAt place, RoutedRequest request) {
        forwarder.answer(
                request,
                TimeSearch.find(
                        metadata.view(),
                        topic,
                        place.epochMillis(),
                        segment -> reads.offsetAt(segment, place.epochMillis())),
                found -> found);
    }

    void placeIn(TopicMetadata topic, Command.PlaceIn place, RoutedRequest request) {
        forwarder.toHolder(
                request,
                topic,
                place.segment(),
                new Reply.Place(place.segment(), 0),
                segment ->
                        offsetAt(topic, segment, place.epochMillis())
                                .thenApply(offset -> new Reply.Place(segment.number(), offset)));
    }

    /** Another node asks for the end of an open segment before a COMMIT; that needs no search. */
    private CompletionStage<Long> offsetAt(
            TopicMetadata topic, StoredSegment segment, long epochMillis) {
        return epochMillis == Long.MAX_VALUE
                        && topic.lastSegment().number() == segment.number()
                        && topic.lastSegment().state() == SegmentState.OPEN
                ? CompletableFuture.completedFuture(store.readableCount(segment))
                : store.offsetAtTime(segment, epochMillis);
    }
}
