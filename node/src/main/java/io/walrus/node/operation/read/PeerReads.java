package io.walrus.node.operation.read;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.node.routing.peer.PeerLinks;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.read.ReadResult;
import io.walrus.node.storage.read.ReadResult.Stop;
import io.walrus.node.storage.read.RecordSink;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GenerationCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.Verb;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Reads a segment at one other node, with READGEN if it is compacted, and otherwise with READX or
 * the best verb that the node's release knows. Any thread may call; nothing blocks.
 */
final class PeerReads {

    /** One read from a segment. */
    private record Read(
            NodeMetadata node,
            StoredSegment segment,
            SegmentMetadata known,
            long offset,
            RecordSink sink) {}

    private final PeerLinks peers;

    /** The nodes without READX, by id. An upgrade is a restart, which changes their metadata. */
    private final Map<Integer, NodeMetadata> older = new ConcurrentHashMap<>();

    PeerReads(PeerLinks peers) {
        this.peers = peers;
    }

    CompletionStage<ReadResult> read(
            NodeMetadata node,
            StoredSegment segment,
            SegmentMetadata known,
            long offset,
            RecordSink sink) {
        var read = new Read(node, segment, known, offset, sink);
        EntryForm form = node.equals(older.get(node.id())) ? olderForm(sink) : EntryForm.PLACED;
        return segment.generation() > 0 ? askGeneration(read) : ask(read, form);
    }

    private CompletionStage<ReadResult> askGeneration(Read read) {
        StoredSegment segment = read.segment();
        var request =
                new GenerationCommand.Read(
                        segment.topic().name(),
                        segment.number(),
                        segment.generation(),
                        read.offset(),
                        Math.max(1, read.sink().bytesWanted()),
                        RecordSink.Reach.BY_CODE.indexOf(read.sink().reach()));
        return peers.askBriefly(read.node(), new PinnedCommand(segment.topic().id(), 0, request))
                .thenApply(reply -> take(read, EntryForm.RECORD, unlessRefused(segment, reply)));
    }

    private static EntryForm olderForm(RecordSink sink) {
        return sink.needsOnlyPayloads() ? EntryForm.PAYLOAD : EntryForm.RECORD;
    }

    private CompletionStage<ReadResult> ask(Read read, EntryForm form) {
        boolean wantsAll =
                form == EntryForm.PLACED
                        && read.sink().isolation() != RecordSink.Isolation.COMMITTED;
        var pinned =
                new PinnedCommand(
                        read.segment().topic().id(),
                        wantsAll ? PlacedRead.UNCOMMITTED : 0,
                        request(read, form));
        return peers.askBriefly(read.node(), pinned)
                .thenCompose(reply -> takeOrAskAgain(read, form, pinned.verb(), reply));
    }

    private CompletionStage<ReadResult> takeOrAskAgain(
            Read read, EntryForm form, Verb sent, Reply reply) {
        boolean isUnknown =
                reply instanceof Reply.Err err
                        && err.code() == ErrorCode.NO_COMMAND
                        && sent != Verb.TXREAD;
        if (isUnknown && form == EntryForm.PLACED) {
            older.put(read.node().id(), read.node());
            return ask(read, olderForm(read.sink()));
        }
        if (isUnknown && form == EntryForm.RECORD) {
            // A release without READR has only plain entries.
            return ask(read, EntryForm.TIMED);
        }
        return CompletableFuture.completedStage(
                take(read, form, unlessRefused(read.segment(), reply)));
    }

    private static Command.OnTopic request(Read read, EntryForm form) {
        String topic = read.segment().topic().name();
        int number = read.segment().number();
        int bytes = Math.max(1, read.sink().bytesWanted());
        return switch (form) {
            case PLACED -> {
                var placed = new PlacedRead(topic, number, read.offset(), bytes);
                Set<Long> skipped = read.sink().skippedTransactions();
                yield skipped.isEmpty() ? placed : new TransactionCommand.ReadPast(placed, skipped);
            }
            case RECORD -> new RecordCommand.Read(topic, number, read.offset(), bytes);
            case TIMED -> new Command.ReadTimed(topic, number, read.offset(), bytes);
            case PAYLOAD -> new Command.Read(topic, number, read.offset(), bytes);
        };
    }

    /** Throws for an error. One that is not final means that one of the views is outdated. */
    static Reply unlessRefused(StoredSegment segment, Reply reply) {
        if (!(reply instanceof Reply.Err err)) {
            return reply;
        }
        boolean isFinal =
                !err.code().mayRetry()
                        && err.code() != ErrorCode.NO_TOPIC
                        && err.code() != ErrorCode.NO_SEGMENT;
        throw isFinal ? new RefusedException(err) : ReadErrors.notNow(segment.id());
    }

    private static ReadResult take(Read read, EntryForm form, Reply reply) {
        int number = read.segment().number();
        Reply.Batch batch =
                reply instanceof Reply.Batch found
                        ? found
                        : new Reply.Batch(number, read.offset(), List.of());
        long end = read.known().count().orElse(Long.MAX_VALUE);
        if (form == EntryForm.PLACED
                && batch.entries().size() == 1
                && PlacedRead.missedIn(batch) == PlacedRead.AT_END) {
            return result(read, batch.nextOffset(), Stop.END_OF_TOPIC, 0);
        }
        if (batch.nextSegment() == number && batch.nextOffset() > read.offset()) {
            return offer(read, form, batch, end);
        }
        if (read.offset() >= end) {
            return result(read, read.offset(), Stop.END_OF_SEGMENT, 0);
        }
        // Otherwise, only one of the two nodes has seen the seal.
        if (batch.nextSegment() != number || read.known().count().isPresent()) {
            throw ReadErrors.notNow(read.segment().id());
        }
        return result(read, read.offset(), Stop.END_OF_TOPIC, 0);
    }

    private static ReadResult offer(Read read, EntryForm form, Reply.Batch batch, long end) {
        RecordSink sink = read.sink();
        // The other verbs return the consecutive entries before the next place.
        long next = batch.nextOffset() - batch.entries().size();
        int count = 0;
        for (Buffer entry :
                form == EntryForm.PLACED ? PlacedRead.recordsIn(batch) : batch.entries()) {
            long offset = offsetOf(read, form, entry, next);
            if (!offer(sink, offset, form, entry)) {
                return result(read, offset, Stop.LIMIT, count);
            }
            next = offset + 1;
            if (++count == sink.entriesMax()) {
                return result(read, next, next < end ? Stop.LIMIT : Stop.END_OF_SEGMENT, count);
            }
        }
        next = batch.nextOffset();
        return result(read, next, next < end ? Stop.LIMIT : Stop.END_OF_SEGMENT, count);
    }

    private static long offsetOf(Read read, EntryForm form, Buffer entry, long following) {
        if (read.segment().generation() > 0) {
            // The topic offset follows the time of the append.
            return entry.getLong(Long.BYTES) - read.known().baseOffset().orElseThrow();
        }
        return form == EntryForm.PLACED ? PlacedRead.offsetOf(entry) : following;
    }

    private static boolean offer(RecordSink sink, long offset, EntryForm form, Buffer entry) {
        int timeAt = form == EntryForm.PLACED ? Long.BYTES : 0;
        long millis = form == EntryForm.PAYLOAD ? TopicRecord.NO_TIME : entry.getLong(timeAt);
        if (form == EntryForm.PAYLOAD || form == EntryForm.TIMED) {
            int start = form == EntryForm.TIMED ? Long.BYTES : 0;
            return sink.offer(offset, millis, EntryHeader.inFrontOf(entry, start, false));
        }
        int flagsAt = timeAt + StoredRecord.PREFIX_BYTES;
        boolean isRecord = entry.getByte(flagsAt) != 0;
        return sink.offer(
                offset,
                millis,
                EntryHeader.inFrontOf(entry, isRecord ? flagsAt : flagsAt + 1, isRecord));
    }

    private static ReadResult result(Read read, long next, Stop stop, int count) {
        return new ReadResult(new CursorPosition(read.segment().number(), next), stop, count);
    }
}
