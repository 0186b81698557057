package io.walrus.node.adapter.verb;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.KeyPage;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentId;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentPart;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.plane.PeerCalls;
import io.walrus.node.operation.routed.RoutedReads;
import io.walrus.node.routing.Call;
import io.walrus.node.routing.IndexedTimestamp;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.read.EntryCollector;
import io.walrus.node.segment.read.EntryForm;
import io.walrus.node.segment.read.KeyReads;
import io.walrus.node.segment.read.KeyScan;
import io.walrus.node.segment.read.PeerQuestion;
import io.walrus.node.segment.read.ReadBatch;
import io.walrus.node.segment.read.ReadErrors;
import io.walrus.node.segment.read.SegmentDumps;
import io.walrus.node.segment.read.SegmentReader;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.keys.KeyIndex;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.storage.read.CopyReads;
import io.walrus.node.storage.read.ReadResult;
import io.walrus.node.storage.read.ReadResult.Stop;
import io.walrus.node.storage.read.RecordSink.Reach;
import io.walrus.node.storage.read.SegmentReads;
import io.walrus.node.task.Stages;
import io.walrus.protocol.BatchCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GenerationCommand;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TimestampCommand;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.internal.KeyRunCommand;
import io.walrus.protocol.internal.KnownFields;
import io.walrus.protocol.internal.PartitionFence;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Reads entries by place, and finds the place of an entry. No cursor moves. */
public final class ReadHandlers implements VerbTable.Feature {

    private final MetadataService metadata;
    private final SegmentReads stored;
    private final KeyReads keys;
    private final SegmentReader segments;
    private final SegmentDumps dumps;
    private final RoutedReads reads;

    public ReadHandlers(
            MetadataService metadata,
            SegmentReads stored,
            KeyReads keys,
            SegmentReader segments,
            SegmentDumps dumps,
            RoutedReads reads) {
        this.metadata = metadata;
        this.stored = stored;
        this.keys = keys;
        this.segments = segments;
        this.dumps = dumps;
        this.reads = reads;
    }

    @Override
    public void register(VerbTable verbs) {
        verbs.readsOne(Command.Fetch.class, this::fetch);
        verbs.reads(
                Command.Read.class,
                this::read,
                Command.Read::maxBytes,
                (it, bytes) -> new Command.Read(it.topic(), it.segment(), it.offset(), bytes));
        verbs.reads(
                Command.ReadTimed.class,
                this::readTimed,
                Command.ReadTimed::maxBytes,
                (it, bytes) -> new Command.ReadTimed(it.topic(), it.segment(), it.offset(), bytes));
        verbs.reads(
                RecordCommand.Read.class,
                this::readRecords,
                RecordCommand.Read::maxBytes,
                (it, bytes) ->
                        new RecordCommand.Read(it.topic(), it.segment(), it.offset(), bytes));
        verbs.reads(
                GenerationCommand.Read.class,
                this::readGeneration,
                GenerationCommand.Read::maxBytes,
                (it, bytes) ->
                        new GenerationCommand.Read(
                                it.topic(),
                                it.segment(),
                                it.generation(),
                                it.offset(),
                                bytes,
                                it.reach()));
        verbs.reads(
                PlacedRead.class,
                (topic, it, call) -> readPlaced(topic, it, Set.of(), call),
                PlacedRead::maxBytes,
                PeerCalls::limited);
        verbs.reads(
                TransactionCommand.ReadPast.class,
                (topic, it, call) -> readPlaced(topic, it.read(), it.skipped(), call),
                it -> it.read().maxBytes(),
                (it, bytes) ->
                        new TransactionCommand.ReadPast(
                                PeerCalls.limited(it.read(), bytes), it.skipped()));
        verbs.reads(
                BatchCommand.Read.class,
                this::readBatches,
                BatchCommand.Read::maxBytes,
                BatchCommand.Read::limitedTo);
        verbs.reads(
                RecordCommand.ReadKey.class,
                (topic, it, call) -> readKey(topic, it, false, call),
                RecordCommand.ReadKey::maxBytes,
                ReadHandlers::limited);
        verbs.reads(
                RecordCommand.History.class,
                (topic, it, call) -> readKey(topic, it.read(), true, call),
                it -> it.read().maxBytes(),
                (it, bytes) -> new RecordCommand.History(limited(it.read(), bytes)));
        verbs.routed(KeyRunCommand.class, this::readKeyRun);
        verbs.routed(Command.Find.class, this::find);
        verbs.routed(Command.PlaceIn.class, this::placeIn);
        verbs.routed(
                Command.PlaceAt.class,
                ReplyCodecs.PLACE,
                (topic, it, call) -> reads.placeAt(topic, it.epochMillis(), call));
        verbs.routed(TimestampCommand.class, ReplyCodecs.TIMESTAMP, this::timestampIn);
    }

    private void read(TopicMetadata topic, Command.Read read, Call<Reply> call) {
        var place = new CursorPosition(read.segment(), read.offset());
        reads.read(
                topic,
                place,
                consecutive(EntryForm.PAYLOAD, read.maxBytes()),
                call,
                ReadHandlers::reply);
    }

    private void readRecords(TopicMetadata topic, RecordCommand.Read read, Call<Reply> call) {
        var place = new CursorPosition(read.segment(), read.offset());
        reads.read(
                topic,
                place,
                consecutive(EntryForm.RECORD, read.maxBytes()),
                call,
                ReadHandlers::reply);
    }

    private void readPlaced(
            TopicMetadata topic, PlacedRead read, Set<Long> skipped, Call<Reply> call) {
        var place = new CursorPosition(read.segment(), read.offset());
        readPlaced(topic, place, RoutedReads.placed(read.maxBytes()).skipping(skipped), call);
    }

    private void readBatches(TopicMetadata topic, BatchCommand.Read read, Call<Reply> call) {
        Reach reach = read.generation() == 0 ? Reach.PART : Reach.BY_CODE.get(read.reach());
        var sink =
                EntryCollector.withBatches(
                        read.maxEntries(), read.maxBytes(), reach, read.codecs(), read.relayed());
        if (!call.isForwarded() && (read.relayed() != 0 || read.generation() != 0)) {
            call.refuse(
                    ErrorCode.FORBIDDEN,
                    "only nodes of the cluster may set relayed or generation in READZ; send 0 for both");
        } else if (read.generation() == 0) {
            readPlaced(topic, new CursorPosition(read.segment(), read.offset()), sink, call);
        } else {
            var segment =
                    new StoredSegment(StoredTopic.of(topic), read.segment(), read.generation());
            call.completeWith(
                    segments.read(segment, read.offset(), true, sink.placedIn(topic))
                            .thenApply(ReadResult::next)
                            .thenApply(
                                    next ->
                                            PlacedRead.reply(
                                                    next.segment(),
                                                    next.offset(),
                                                    0,
                                                    sink.entries())));
        }
    }

    private void readPlaced(
            TopicMetadata topic, CursorPosition place, EntryCollector all, Call<Reply> call) {
        boolean skipsAborted = call.fields().get(KnownFields.SKIP_ABORTED).orElse(0L) == 1;
        reads.read(
                topic,
                place,
                call.readsUncommitted() ? all.uncommitted(skipsAborted) : all,
                call,
                (next, batch) ->
                        PlacedRead.reply(
                                next.segment(),
                                next.offset(),
                                isHeldBack(topic, call, batch)
                                        ? PlacedRead.AT_END
                                        : topic.missedBetween(place, batch.start()),
                                batch.entries()));
    }

    /** Without this hint, a peer would take a short read of a sealed segment for a stale view. */
    private static boolean isHeldBack(TopicMetadata topic, Call<Reply> call, ReadBatch batch) {
        return call.isForwarded()
                && batch.stop() == Stop.END_OF_TOPIC
                && batch.next().segment() < topic.lastSegment().number();
    }

    private void readGeneration(
            TopicMetadata topic, GenerationCommand.Read read, Call<Reply> call) {
        var segment = new StoredSegment(StoredTopic.of(topic), read.segment(), read.generation());
        var sink =
                EntryCollector.forPeer(
                        RoutedReads.entriesMax(read.maxBytes()),
                        read.maxBytes(),
                        Reach.BY_CODE.get(read.reach()));
        call.completeWith(
                segments.read(segment, read.offset(), true, sink.placedIn(topic))
                        .thenApply(
                                result ->
                                        new Reply.Batch(
                                                result.next().segment(),
                                                result.next().offset(),
                                                sink.entries())));
    }

    private static RecordCommand.ReadKey limited(RecordCommand.ReadKey read, int bytes) {
        return new RecordCommand.ReadKey(read.topic(), read.fromOffset(), bytes, read.key());
    }

    private void readKey(
            TopicMetadata topic,
            RecordCommand.ReadKey read,
            boolean spansSegments,
            Call<Reply> call) {
        var request =
                new KeyScan.Request(read.key(), read.fromOffset(), read.maxBytes(), spansSegments);
        int routedBy = PartitionFence.of(call.fields());
        call.completeWith(
                keys.read(topic, request, routedBy, call.isForwarded())
                        .thenApply(KeyPage::toReply));
    }

    private void readKeyRun(TopicMetadata topic, KeyRunCommand read, Call<Reply> call) {
        call.completeWith(
                keys.index()
                        .readRun(topic, read.topicOffset(), read.run(), read.firstEntry())
                        .thenApply(part -> part.map(ReadHandlers::replyOf).orElse(Reply.empty())));
    }

    private static Reply replyOf(KeyIndex.RunPart part) {
        return new Reply.Batch(
                1, part.number(), part.entries().stream().map(Buffer::buffer).toList());
    }

    private void readTimed(TopicMetadata topic, Command.ReadTimed read, Call<Reply> call) {
        var place = new CursorPosition(read.segment(), read.offset());
        if (!refusesTrimmed(topic, place, call)) {
            reads.readSegment(
                    topic,
                    place,
                    consecutive(EntryForm.TIMED, read.maxBytes()),
                    call,
                    batch ->
                            batch.entries().isEmpty() ? Reply.empty() : reply(batch.next(), batch));
        }
    }

    private void fetch(TopicMetadata topic, Command.Fetch fetch, Call<Reply> call) {
        var place = new CursorPosition(fetch.segment(), fetch.offset());
        if (refusesTrimmed(topic, place, call)) {
            return;
        }
        var sink = EntryCollector.consecutive(EntryForm.PAYLOAD, 1, 1);
        Optional<SegmentMetadata> salvageable =
                topic.segment(fetch.segment())
                        .filter(segment -> segment.isGivenUp() && segment.isSealedEmpty())
                        .filter(segment -> !segment.isLeaderLost(metadata.view()));
        if (salvageable.isPresent()) {
            salvage(topic, salvageable.get(), place, sink, call);
        } else {
            reads.readSegment(topic, place, sink, call, ReadHandlers::fetched);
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
            Call<Reply> call) {
        StoredSegment segment = StoredSegment.of(topic, known.number());
        Function<ReadResult, Reply> reply =
                result ->
                        result.count() == 0
                                ? ReadErrors.lost(segment.id(), known)
                                : fetched(sink.finish(place, result));
        call.toNode(
                known.leaderNode(),
                call.lane(),
                () ->
                        call.completeWith(
                                stored.read(segment, place.offset(), sink).thenApply(reply)));
    }

    private static Reply fetched(ReadBatch batch) {
        return batch.entries().isEmpty()
                ? Reply.empty()
                : new Reply.Fetched(batch.next().offset(), batch.entries().get(0));
    }

    /** Answers a request for an entry that is still stored, but lies before the start offset. */
    private static boolean refusesTrimmed(
            TopicMetadata topic, CursorPosition place, Call<Reply> call) {
        if (topic.isRemoved(place.segment()) || place.compareTo(topic.beginning()) >= 0) {
            return false;
        }
        call.refuse(
                ErrorCode.GONE,
                "the entry at %s of %s was trimmed; the oldest remaining entry is at %s"
                        .formatted(place, topic.name(), topic.beginning()));
        return true;
    }

    private static EntryCollector consecutive(EntryForm form, int bytesMax) {
        return EntryCollector.consecutive(form, Command.BATCH_ENTRIES_MAX, bytesMax);
    }

    private static Reply reply(CursorPosition next, ReadBatch batch) {
        return new Reply.Batch(next.segment(), next.offset(), batch.entries());
    }

    private void find(TopicMetadata topic, Command.Find find, Call<Reply> call) {
        if (isUnsealed(topic, find.segment())) {
            // The node that sealed the segment may see the seal later than the sender did.
            Stages.onSuccess(metadata.catchUp(), isUpToDate -> findIfSealed(topic, find, call));
            return;
        }
        if (topic.isSuperseded(find.segment(), 0)) {
            call.completeWith(findInMerged(topic, find, call));
            return;
        }
        call.inSegment(
                topic,
                find.segment(),
                segment ->
                        segments.ask(
                                segment,
                                PeerQuestion.verbatim(find),
                                call.isForwarded(),
                                Reply.empty(),
                                copy -> findHere(copy, segment, find)));
    }

    private void findIfSealed(TopicMetadata topic, Command.Find find, Call<Reply> call) {
        StoredTopic.of(topic)
                .knownIn(metadata.view())
                .filter(now -> !isUnsealed(now, find.segment()))
                .ifPresentOrElse(now -> find(now, find, call), () -> call.complete(unsealed(find)));
    }

    private CompletionStage<Reply> findInMerged(
            TopicMetadata topic, Command.Find find, Call<Reply> call) {
        if (SegmentDumps.verbatimPart(topic, find.segment()).isEmpty()) {
            return CompletableFuture.completedStage(findInCheckpoint(topic, find));
        }
        var mark = new ProducerSequence(find.producer(), find.sequence());
        return dumps.search(
                        StoredTopic.of(topic).segment(find.segment()),
                        mark,
                        call.isForwarded(),
                        call.requester())
                .thenApply(offset -> found(find, offset));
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
                        "segment %d of %s was compacted or merged, and the topic no longer remembers whether it had this entry; check the key's latest record before you send it again"
                                .formatted(find.segment(), topic.name()));
    }

    private static CompletionStage<Reply> findHere(
            CopyReads copy, StoredSegment segment, Command.Find find) {
        return copy.find(segment, new ProducerSequence(find.producer(), find.sequence()))
                .thenApply(offset -> found(find, offset));
    }

    private static Reply found(Command.Find find, OptionalLong offset) {
        return offset.isPresent()
                ? new Reply.Place(find.segment(), offset.getAsLong())
                : Reply.empty();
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

    private void placeIn(TopicMetadata topic, Command.PlaceIn place, Call<Reply> call) {
        // Another node asks about the stored segment, and a client about the original one.
        SegmentPart part = topic.partFrom(place.segment()).orElse(null);
        if (!call.isForwarded() && part != null && part.segment().isMergeOnly()) {
            call.completeWith(placeInMerged(topic, part, place.epochMillis()));
            return;
        }
        call.inSegment(
                topic,
                place.segment(),
                segment ->
                        segments.confirm(topic, new CursorPosition(segment.number(), 0))
                                .thenCompose(
                                        confirmed ->
                                                segments.offsetAt(
                                                        segment.id(),
                                                        place.epochMillis(),
                                                        call.isForwarded()))
                                .thenApply(offset -> new Reply.Place(segment.number(), offset)));
    }

    private CompletionStage<Reply> placeInMerged(
            TopicMetadata topic, SegmentPart part, long epochMillis) {
        long count = part.count().orElseThrow();
        return segments.offsetAt(
                        new SegmentId(topic.name(), part.segment().number()), epochMillis, false)
                .thenApply(stored -> Math.max(0, Math.min(count, stored - part.start())))
                .thenApply(offset -> new Reply.Place(part.number(), offset));
    }

    private void timestampIn(
            TopicMetadata topic, TimestampCommand asked, Call<Optional<IndexedTimestamp>> call) {
        var segment = new StoredSegment(StoredTopic.of(topic), asked.segment(), asked.generation());
        reads.timestampIn(topic, segment, asked.offset(), asked.epochMillis(), call);
    }
}
