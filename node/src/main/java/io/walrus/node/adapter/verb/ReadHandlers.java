package io.walrus.node.adapter.verb;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.read.EntryCollector;
import io.walrus.node.operation.read.EntryForm;
import io.walrus.node.operation.read.ReadBatch;
import io.walrus.node.operation.read.ReadErrors;
import io.walrus.node.operation.read.SegmentReader;
import io.walrus.node.operation.read.TopicReads;
import io.walrus.node.routing.RequestForwarder;
import io.walrus.node.routing.RoutedRequest;
import io.walrus.node.segment.Reason;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.storage.read.ReadResult.Stop;
import io.walrus.node.storage.read.RecordSink.Reach;
import io.walrus.node.storage.read.SegmentReads;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GenerationCommand;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionCommand;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Reads entries by place, and finds the place of an entry. No cursor moves. */
final class ReadHandlers {

    private final RequestForwarder forwarder;
    private final MetadataService metadata;
    private final SegmentReads stored;
    private final SegmentReader segments;
    private final TopicReads topics;
    private final TransactionHandlers transactions;

    ReadHandlers(
            RequestForwarder forwarder,
            MetadataService metadata,
            SegmentReads stored,
            SegmentReader segments,
            TransactionHandlers transactions) {
        this.forwarder = forwarder;
        this.metadata = metadata;
        this.stored = stored;
        this.segments = segments;
        this.transactions = transactions;
        this.topics = new TopicReads(segments);
    }

    void read(TopicMetadata topic, Command.Read read, RoutedRequest request) {
        var place = new CursorPosition(read.segment(), read.offset());
        read(
                topic,
                place,
                consecutive(EntryForm.PAYLOAD, read.maxBytes()),
                request,
                ReadHandlers::reply);
    }

    void readRecords(TopicMetadata topic, RecordCommand.Read read, RoutedRequest request) {
        var place = new CursorPosition(read.segment(), read.offset());
        read(
                topic,
                place,
                consecutive(EntryForm.RECORD, read.maxBytes()),
                request,
                ReadHandlers::reply);
    }

    void readPlaced(TopicMetadata topic, PlacedRead read, RoutedRequest request) {
        readPlaced(topic, read, Set.of(), request);
    }

    void readPast(TopicMetadata topic, TransactionCommand.ReadPast past, RoutedRequest request) {
        readPlaced(topic, past.read(), past.skipped(), request);
    }

    private void readPlaced(
            TopicMetadata topic, PlacedRead read, Set<Long> skipped, RoutedRequest request) {
        var place = new CursorPosition(read.segment(), read.offset());
        var all = EntryCollector.of(EntryForm.PLACED, entriesMax(read.maxBytes()), read.maxBytes());
        read(
                topic,
                place,
                request.isForwarded() && request.pin().groupId() == PlacedRead.UNCOMMITTED
                        ? all.uncommitted()
                        : all.skipping(skipped),
                request,
                (next, batch) ->
                        PlacedRead.reply(
                                next.segment(),
                                next.offset(),
                                isHeldBack(topic, request, batch)
                                        ? PlacedRead.AT_END
                                        : topic.missedBetween(place, batch.start()),
                                batch.entries()));
    }

    /** Without this hint, a peer would take a short read of a sealed segment for a stale view. */
    private static boolean isHeldBack(TopicMetadata topic, RoutedRequest request, ReadBatch batch) {
        return request.isForwarded()
                && batch.stop() == Stop.END_OF_TOPIC
                && batch.next().segment() < topic.lastSegment().number();
    }

    void readGeneration(TopicMetadata topic, GenerationCommand.Read read, RoutedRequest request) {
        var segment = new StoredSegment(StoredTopic.of(topic), read.segment(), read.generation());
        var sink =
                EntryCollector.forPeer(
                        entriesMax(read.maxBytes()),
                        read.maxBytes(),
                        Reach.BY_CODE.get(read.reach()));
        forwarder.answer(
                request,
                segments.read(segment, read.offset(), true, sink.placedIn(topic)),
                result ->
                        new Reply.Batch(
                                result.next().segment(), result.next().offset(), sink.entries()));
    }

    /** A peer asks for one byte on behalf of a FETCH or GET. One entry is often in memory. */
    private static int entriesMax(int bytesMax) {
        return bytesMax == 1 ? 1 : Command.BATCH_ENTRIES_MAX;
    }

    /** Reads one segment for another node; for a client it continues in the next segment. */
    private void read(
            TopicMetadata topic,
            CursorPosition place,
            EntryCollector sink,
            RoutedRequest request,
            BiFunction<CursorPosition, ReadBatch, Reply> wording) {
        // A reader may know the next segment before this node does.
        int last = topic.lastSegment().number();
        if (request.isForwarded()) {
            readSegment(
                    topic, place, sink, request, batch -> wording.apply(nextForPeer(batch), batch));
        } else if (place.compareTo(new CursorPosition(last + 1, 0)) > 0) {
            forwarder.answerUnknownSegment(request, StoredSegment.of(topic, place.segment()));
        } else {
            forwarder.answer(
                    request,
                    topics.collect(topic, place, sink),
                    batch -> wording.apply(batch.next(), TopicReads.unlessLost(topic, batch)));
        }
    }

    /** At the end of a sealed segment the reply names the next one, which the peer may not know. */
    private static CursorPosition nextForPeer(ReadBatch batch) {
        return batch.stop() == Stop.END_OF_SEGMENT && batch.next().equals(batch.from())
                ? new CursorPosition(batch.next().segment() + 1, 0)
                : batch.next();
    }

    void readTimed(TopicMetadata topic, Command.ReadTimed read, RoutedRequest request) {
        var place = new CursorPosition(read.segment(), read.offset());
        if (!refusesTrimmed(topic, place, request)) {
            readSegment(
                    topic,
                    place,
                    consecutive(EntryForm.TIMED, read.maxBytes()),
                    request,
                    batch ->
                            batch.entries().isEmpty() ? Reply.empty() : reply(batch.next(), batch));
        }
    }

    void fetch(TopicMetadata topic, Command.Fetch fetch, RoutedRequest request) {
        var place = new CursorPosition(fetch.segment(), fetch.offset());
        if (refusesTrimmed(topic, place, request)) {
            return;
        }
        var sink = EntryCollector.consecutive(EntryForm.PAYLOAD, 1, 1);
        Optional<SegmentMetadata> salvageable =
                topic.segment(fetch.segment())
                        .filter(segment -> segment.isGivenUp() && segment.isSealedEmpty())
                        .filter(segment -> !segment.isLeaderLost(metadata.view()));
        if (salvageable.isPresent()) {
            salvage(topic, salvageable.get(), place, sink, request);
        } else {
            readSegment(topic, place, sink, request, ReadHandlers::fetched);
        }
    }

    /**
     * Reads a segment that was given up before its seal, at the leader that has since returned.
     * These entries have no topic offsets, so only FETCH reaches them.
     */
    private void salvage(
            TopicMetadata topic,
            SegmentMetadata known,
            CursorPosition place,
            EntryCollector sink,
            RoutedRequest request) {
        StoredSegment segment = StoredSegment.of(topic, known.number());
        forwarder.toNode(
                request,
                known.leaderNode(),
                () ->
                        forwarder.answer(
                                request,
                                stored.read(segment, place.offset(), sink),
                                result ->
                                        result.count() == 0
                                                ? ReadErrors.lost(segment.id(), known)
                                                : fetched(sink.finish(place, result))));
    }

    private static Reply fetched(ReadBatch batch) {
        return batch.entries().isEmpty()
                ? Reply.empty()
                : new Reply.Fetched(batch.next().offset(), batch.entries().get(0));
    }

    /** Answers a request for an entry that is still stored, but lies before the start offset. */
    private static boolean refusesTrimmed(
            TopicMetadata topic, CursorPosition place, RoutedRequest request) {
        if (topic.isRemoved(place.segment()) || place.compareTo(topic.beginning()) >= 0) {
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

    private void readSegment(
            TopicMetadata topic,
            CursorPosition place,
            EntryCollector sink,
            RoutedRequest request,
            Function<ReadBatch, Reply> wording) {
        forwarder.inSegment(
                request,
                topic,
                topic.partFrom(place.segment())
                        .map(part -> part.segment().number())
                        .orElse(place.segment()),
                segment ->
                        topics.collectInPart(topic, place, request.isForwarded(), sink)
                                .thenApply(batch -> TopicReads.unlessLost(topic, batch))
                                .thenApply(wording));
    }

    private static EntryCollector consecutive(EntryForm form, int bytesMax) {
        return EntryCollector.consecutive(form, Command.BATCH_ENTRIES_MAX, bytesMax);
    }

    private static Reply reply(CursorPosition next, ReadBatch batch) {
        return new Reply.Batch(next.segment(), next.offset(), batch.entries());
    }

    void find(TopicMetadata topic, Command.Find find, RoutedRequest request) {
        if (isUnsealed(topic, find.segment())) {
            // The node that sealed the segment may see the seal later than the sender did.
            var unused =
                    metadata.catchUp()
                            .thenAccept(
                                    isUpToDate ->
                                            StoredTopic.of(topic)
                                                    .knownIn(metadata.view())
                                                    .filter(now -> !isUnsealed(now, find.segment()))
                                                    .ifPresentOrElse(
                                                            now -> find(now, find, request),
                                                            () ->
                                                                    request.answer()
                                                                            .accept(
                                                                                    unsealed(
                                                                                            find))));
            return;
        }
        if (topic.isSuperseded(find.segment(), 0)) {
            request.answer().accept(findInCheckpoint(topic, find));
            return;
        }
        forwarder.inSegment(
                request,
                topic,
                find.segment(),
                segment ->
                        segments.ask(
                                segment,
                                find,
                                request.isForwarded(),
                                Reply.empty(),
                                () -> findHere(segment, find)));
    }

    /** Compaction may have removed the entry, but it has saved the segment's producers first. */
    private static Reply findInCheckpoint(TopicMetadata topic, Command.Find find) {
        ProducerHistory history = ProducerHistory.checkpointOf(topic);
        var mark = new ProducerSequence(find.producer(), find.sequence());
        Optional<CursorPosition> place = history.placeOf(mark);
        if (place.isPresent()) {
            return new Reply.Place(place.get().segment(), place.get().offset());
        }
        return find.segment() < ProducerHistory.firstLackingIn(topic)
                        && history.wouldRemember(mark, find.segment())
                ? Reply.empty()
                : new Reply.Err(
                        ErrorCode.GONE,
                        "segment %d of %s was compacted, and the topic no longer remembers whether it had this entry; check the key's latest record before you send it again"
                                .formatted(find.segment(), topic.name()));
    }

    private CompletionStage<Reply> findHere(StoredSegment segment, Command.Find find) {
        return stored.find(segment, new ProducerSequence(find.producer(), find.sequence()))
                .thenApply(
                        offset ->
                                offset.isPresent()
                                        ? new Reply.Place(find.segment(), offset.getAsLong())
                                        : Reply.empty());
    }

    /** An unsealed segment may still get the entry, which only its writer can rule out. */
    private static boolean isUnsealed(TopicMetadata topic, int number) {
        return topic.segment(number)
                .filter(segment -> segment.state() != SegmentState.SEALED)
                .isPresent();
    }

    private static Reply unsealed(Command.Find find) {
        return Reason.RECOVERING
                .refusal(
                        "segment %d is not sealed yet; if it is still open, resend the append to it, otherwise try again later"
                                .formatted(find.segment()))
                .reply();
    }

    void placeAt(TopicMetadata topic, Command.PlaceAt place, RoutedRequest request) {
        boolean isEnd = place.epochMillis() >= Command.PlaceAt.STABLE_END;
        CompletionStage<CursorPosition> search =
                topics.placeAt(
                        metadata.view(), topic, isEnd ? Command.PlaceAt.END : place.epochMillis());
        forwarder.answer(
                request,
                place.epochMillis() == Command.PlaceAt.END
                        ? search
                        : search.thenCompose(found -> stabilized(topic, found, isEnd)),
                found -> new Reply.Place(found.segment(), found.offset()));
    }

    /** Moves a place back to the last stable offset, so that it divides no open transaction. */
    private CompletionStage<CursorPosition> stabilized(
            TopicMetadata searched, CursorPosition found, boolean isEnd) {
        // This node may not have seen the partition's first transaction yet.
        CompletionStage<?> current =
                isEnd
                                && searched.transactions().isEmpty()
                                && metadata.view().featureLevel() >= FeatureLevel.RECOVERY
                        ? metadata.catchUp()
                        : CompletableFuture.completedStage(true);
        return current.thenCompose(
                caughtUp -> {
                    ClusterMetadata view = metadata.view();
                    TopicMetadata topic = StoredTopic.of(searched).knownIn(view).orElse(searched);
                    // An operator must be able to skip a missing segment, which leaves the offsets
                    // unknown.
                    if (topic.isStable(found.segment())
                            || topic.segments().stream()
                                    .anyMatch(one -> one.isLostUnsealed(view))) {
                        return CompletableFuture.completedStage(found);
                    }
                    // The end that was found may be inside a transaction that has committed since.
                    return transactions
                            .stableEnd(topic)
                            .thenApply(
                                    stable ->
                                            isEnd || stable.compareTo(found) < 0 ? stable : found);
                });
    }

    void placeIn(TopicMetadata topic, Command.PlaceIn place, RoutedRequest request) {
        forwarder.inSegment(
                request,
                topic,
                place.segment(),
                segment ->
                        segments.confirm(topic, new CursorPosition(segment.number(), 0))
                                .thenCompose(
                                        confirmed ->
                                                segments.offsetAt(
                                                        segment.id(),
                                                        place.epochMillis(),
                                                        request.isForwarded()))
                                .thenApply(offset -> new Reply.Place(segment.number(), offset)));
    }
}
