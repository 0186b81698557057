package io.walrus.node.segment.read;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentPart;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.Payloads;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.read.ColdReadException;
import io.walrus.node.storage.read.CopyReads;
import io.walrus.node.storage.read.ReadResult;
import io.walrus.node.storage.read.ReadResult.Stop;
import io.walrus.node.storage.read.RecordSink;
import io.walrus.node.storage.read.SequenceSearch;
import io.walrus.node.task.Requester;
import io.walrus.node.task.SharedRounds;
import io.walrus.protocol.DumpedHoles;
import io.walrus.protocol.EntriesDigest;
import io.walrus.protocol.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * Reads segments exactly as they are stored, with their producers and markers, from any replica. A
 * segment that was merged without a change can still be read under its own number. Any thread may
 * call; nothing blocks.
 */
public final class SegmentDumps {
    /** Entries as a backup stores them, and the offset after them. */
    public record Dumped(List<Buffer> entries, long nextOffset) {}

    private static final int READ_BYTES = 256 << 10;
    private static final int DIGEST_ENTRIES_MAX = 1_000_000;

    private final MetadataService metadata;
    private final SegmentReader reads;

    private final SharedRounds<Boolean> catchUps;

    public SegmentDumps(MetadataService metadata, SegmentReader reads) {
        this.metadata = metadata;
        this.reads = reads;

        this.catchUps = new SharedRounds<>(metadata::catchUp);
    }

    /** Returns where an original segment is, if it was merged with all its entries as they were. */
    public static Optional<SegmentPart> verbatimPart(TopicMetadata topic, int number) {
        return topic.partFrom(number)
                .filter(
                        part ->
                                part.number() == number
                                        && part.segment().isMergeOnly()
                                        && topic.transactions().isEmpty()
                                        && !mayLackTrimmedEntries(topic, part));
    }

    private static boolean mayLackTrimmedEntries(TopicMetadata topic, SegmentPart part) {
        return part.segment().records() < part.segment().count().orElseThrow()
                && part.baseOffset().orElseThrow() < topic.startOffset();
    }

    /** Reads some entries. The result is empty at the end of the segment. */
    public CompletionStage<Optional<Dumped>> dump(
            StoredSegment segment, long offset, int bytesMax, boolean isForwarded) {
        return whereStored(
                segment,
                () -> dumpStored(segment, offset, bytesMax, isForwarded),
                (merged, part) -> {
                    long left = part.count().orElseThrow() - offset;
                    return left <= 0
                            ? CompletableFuture.completedStage(Optional.empty())
                            : dumpStored(merged, part.start() + offset, bytesMax, isForwarded)
                                    .thenApply(found -> found.map(all -> first(left, all, offset)));
                });
    }

    private static Dumped first(long countMax, Dumped all, long offset) {
        int count = (int) Math.min(countMax, all.entries().size());
        return new Dumped(all.entries().subList(0, count), offset + count);
    }

    /** Returns the SHA-256 digest of a range. */
    public CompletionStage<String> digest(
            StoredSegment segment,
            long offset,
            long count,
            boolean isForwarded,
            Requester requester) {
        return whereStored(
                segment,
                () -> digestStored(segment, offset, count, isForwarded, requester),
                (merged, part) -> {
                    long left = Math.min(count, part.count().orElseThrow() - offset);
                    return left <= 0
                            ? CompletableFuture.completedStage(new EntriesDigest().finish())
                            : digestStored(
                                    merged, part.start() + offset, left, isForwarded, requester);
                });
    }

    /** Offers some entries of a sealed segment to a sink. */
    public CompletionStage<ReadResult> read(StoredSegment segment, long offset, RecordSink sink) {
        return ColdReadException.retrying(() -> dump(segment, offset, sink.bytesWanted(), false))
                .thenApply(found -> offer(found, segment, offset, sink));
    }

    private static ReadResult offer(
            Optional<Dumped> found, StoredSegment segment, long offset, RecordSink sink) {
        List<Buffer> entries = found.map(Dumped::entries).orElse(List.of());
        long next = offset;
        int count = 0;
        for (Buffer entry : entries) {
            if (!DumpedHoles.isHole(entry)) {
                if (count == sink.entriesMax()
                        || !sink.offer(
                                next, entry.getLong(0), Payloads.viewOf(entry, Long.BYTES))) {
                    break;
                }
                count++;
            }
            next += DumpedHoles.spanOf(entry);
        }
        return new ReadResult(
                new CursorPosition(segment.number(), next),
                entries.isEmpty() ? Stop.END_OF_SEGMENT : Stop.LIMIT,
                count);
    }

    /** Searches a sealed segment for a numbered entry. */
    public CompletionStage<OptionalLong> search(
            StoredSegment segment,
            ProducerSequence mark,
            boolean isForwarded,
            Requester requester) {
        var search = new SequenceSearch(mark);
        return search.run(
                0,
                from ->
                        ColdReadException.retrying(
                                        requester,
                                        () -> dump(segment, from, READ_BYTES, isForwarded))
                                .thenApply(found -> offer(found, segment, from, search)));
    }

    /**
     * Asks the segment itself or the one that it was merged into, and follows a merge meanwhile.
     */
    private <T> CompletionStage<T> whereStored(
            StoredSegment segment,
            Supplier<CompletionStage<T>> asItIs,
            BiFunction<StoredSegment, SegmentPart, CompletionStage<T>> inMerged) {
        Optional<SegmentPart> part = partOf(segment);
        return part.map(
                        one ->
                                inMerged.apply(
                                        new StoredSegment(
                                                segment.topic(),
                                                one.segment().number(),
                                                one.segment().generation()),
                                        one))
                .orElseGet(asItIs)
                .exceptionallyCompose(
                        failure ->
                                partOf(segment).equals(part)
                                        ? CompletableFuture.failedStage(failure)
                                        : whereStored(segment, asItIs, inMerged));
    }

    private Optional<SegmentPart> partOf(StoredSegment segment) {
        return segment.topic()
                .knownIn(metadata.view())
                .filter(topic -> segment.generation() == 0)
                .flatMap(topic -> verbatimPart(topic, segment.number()));
    }

    private CompletionStage<Optional<Dumped>> dumpStored(
            StoredSegment segment, long offset, int bytesMax, boolean isForwarded) {
        return ask(
                segment,
                PeerQuestion.dump(segment, offset, bytesMax),
                isForwarded,
                Optional.empty(),
                (copy, end) -> dumpHere(copy, segment, offset, bytesMax, end));
    }

    private CompletionStage<Optional<Dumped>> dumpHere(
            CopyReads copy, StoredSegment segment, long offset, int bytesMax, long end) {
        if (offset >= end) {
            return CompletableFuture.completedStage(Optional.empty());
        }
        var entries = new ArrayList<Buffer>();
        var range = new DumpedRange(copy, segment, offset, end, bytesMax, entries::add);
        return range.readSome().thenApply(read -> Optional.of(new Dumped(entries, range.next())));
    }

    private CompletionStage<String> digestStored(
            StoredSegment segment,
            long offset,
            long count,
            boolean isForwarded,
            Requester requester) {
        return ask(
                segment,
                PeerQuestion.digest(segment, offset, count),
                isForwarded,
                new EntriesDigest().finish(),
                (copy, end) ->
                        digestHere(
                                copy, segment, offset, Math.min(end, offset + count), requester));
    }

    private CompletionStage<String> digestHere(
            CopyReads copy, StoredSegment segment, long offset, long end, Requester requester) {
        var digest = new EntriesDigest();
        long from = Math.min(offset, end);
        return new DumpedRange(copy, segment, from, end, READ_BYTES, digest::add)
                .readAll(DIGEST_ENTRIES_MAX, requester)
                .thenApply(read -> digest.finish());
    }

    /**
     * Has a replica of exactly that generation answer. The client may have seen the generation on
     * another node, so this one catches up before it calls it replaced.
     *
     * @param here answers from a copy, given the end of the segment
     */
    private <T> CompletionStage<T> ask(
            StoredSegment segment,
            PeerQuestion<T> question,
            boolean isForwarded,
            T ifEmpty,
            BiFunction<CopyReads, Long, CompletionStage<T>> here) {
        CompletionStage<Boolean> current =
                find(segment).isPresent()
                        ? CompletableFuture.completedStage(true)
                        : catchUps.next();
        return current.thenCompose(
                isUpToDate -> {
                    if (!isUpToDate) {
                        throw Refusals.noQuorum();
                    }
                    long end = require(segment).count().orElse(Long.MAX_VALUE);
                    return reads.ask(
                                    segment,
                                    question,
                                    isForwarded,
                                    ifEmpty,
                                    copy -> here.apply(copy, end))
                            .thenApply(
                                    reply -> {
                                        // A copy that was deleted meanwhile may look like a hole.
                                        require(segment);
                                        return reply;
                                    });
                });
    }

    private Optional<SegmentMetadata> find(StoredSegment segment) {
        return segment.knownIn(metadata.view())
                .filter(known -> known.number() == segment.number())
                .filter(known -> known.generation() == segment.generation());
    }

    private SegmentMetadata require(StoredSegment segment) {
        return find(segment)
                .orElseThrow(
                        () ->
                                new RefusedException(
                                        ErrorCode.GONE,
                                        "%s was compacted or removed; take a new snapshot of the partition"
                                                .formatted(segment)));
    }
}
