package io.walrus.node.operation.routed;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.operation.plane.PeerCalls;
import io.walrus.node.operation.transaction.Transactions;
import io.walrus.node.routing.Call;
import io.walrus.node.routing.IndexedTimestamp;
import io.walrus.node.routing.PeerCall;
import io.walrus.node.segment.read.EntryCollector;
import io.walrus.node.segment.read.EntryForm;
import io.walrus.node.segment.read.ReadBatch;
import io.walrus.node.segment.read.SegmentReader;
import io.walrus.node.segment.read.TopicReads;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.packed.TimestampIndex;
import io.walrus.node.storage.read.ColdReadException;
import io.walrus.node.storage.read.CopyReads;
import io.walrus.node.storage.read.ReadResult.Stop;
import io.walrus.protocol.Command;
import io.walrus.protocol.internal.KnownFields;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Reads entries by place, and finds places by time. No cursor moves. */
public final class RoutedReads {

    private final MetadataService metadata;

    private final SegmentReader segments;
    private final Transactions transactions;
    private final DataPlane plane;
    private final TopicReads topics;

    public RoutedReads(
            MetadataService metadata,
            SegmentReader segments,
            Transactions transactions,
            DataPlane plane) {
        this.metadata = metadata;

        this.segments = segments;
        this.transactions = transactions;
        this.plane = plane;
        this.topics = new TopicReads(segments);
    }

    /** Returns a sink for records with their offsets. */
    public static EntryCollector placed(int bytesMax) {
        return EntryCollector.of(EntryForm.PLACED, entriesMax(bytesMax), bytesMax);
    }

    /** Reads one segment for another node; for a client it continues in the next segment. */
    public <T> void read(
            TopicMetadata topic,
            CursorPosition place,
            EntryCollector sink,
            Call<T> call,
            BiFunction<CursorPosition, ReadBatch, T> result) {
        // A reader may know the next segment before this node does.
        int last = topic.lastSegment().number();
        if (call.isForwarded()) {
            readSegment(topic, place, sink, call, batch -> result.apply(nextForPeer(batch), batch));
        } else if (place.compareTo(new CursorPosition(last + 1, 0)) > 0) {
            call.refuseUnknownSegment(StoredSegment.of(topic, place.segment()));
        } else {
            call.completeWith(
                    topics.collect(topic, place, sink)
                            .thenApply(
                                    batch ->
                                            result.apply(
                                                    batch.next(),
                                                    TopicReads.unlessLost(topic, batch))));
        }
    }

    /** At the end of a sealed segment the reply names the next one, which the peer may not know. */
    private static CursorPosition nextForPeer(ReadBatch batch) {
        return batch.stop() == Stop.END_OF_SEGMENT && batch.next().equals(batch.from())
                ? new CursorPosition(batch.next().segment() + 1, 0)
                : batch.next();
    }

    public <T> void readSegment(
            TopicMetadata topic,
            CursorPosition place,
            EntryCollector sink,
            Call<T> call,
            Function<ReadBatch, T> result) {
        call.inSegment(
                topic,
                topic.partFrom(place.segment())
                        .map(part -> part.segment().number())
                        .orElse(place.segment()),
                segment ->
                        topics.collectInPart(topic, place, call.isForwarded(), sink)
                                .thenApply(batch -> TopicReads.unlessLost(topic, batch))
                                .thenApply(result));
    }

    /** A peer asks for one byte on behalf of a FETCH or GET. One entry is often in memory. */
    public static int entriesMax(int bytesMax) {
        return bytesMax == 1 ? 1 : Command.BATCH_ENTRIES_MAX;
    }

    public void placeAt(TopicMetadata topic, long epochMillis, Call<CursorPosition> call) {
        boolean isEnd = epochMillis >= Command.PlaceAt.STABLE_END;
        CompletionStage<CursorPosition> search =
                topics.placeAt(metadata.view(), topic, isEnd ? Command.PlaceAt.END : epochMillis);
        call.completeWith(
                epochMillis == Command.PlaceAt.END
                        ? search
                        : search.thenCompose(found -> stabilized(topic, found, isEnd)));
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
        return current.thenCompose(caughtUp -> beforeOpenTransactions(searched, found, isEnd));
    }

    private CompletionStage<CursorPosition> beforeOpenTransactions(
            TopicMetadata searched, CursorPosition found, boolean isEnd) {
        ClusterMetadata view = metadata.view();
        TopicMetadata topic = StoredTopic.of(searched).knownIn(view).orElse(searched);
        // An operator must be able to skip a missing segment, which leaves the offsets unknown.
        if (topic.isStable(found.segment())
                || topic.segments().stream().anyMatch(one -> one.isLostUnsealed(view))) {
            return CompletableFuture.completedStage(found);
        }
        // The end that was found may be inside a transaction that has committed since.
        return transactions
                .status(topic)
                .thenCompose(status -> plane.locate(StoredTopic.of(topic), status.stable()))
                .thenApply(stable -> isEnd || stable.compareTo(found) < 0 ? stable : found);
    }

    /**
     * Looks up a timestamp in the index of any replica. Only the object store can make it fail or
     * wait, because a search without an index reads the segment, which reports whatever is wrong
     * with it.
     */
    public void timestampIn(
            TopicMetadata topic,
            StoredSegment asked,
            long offset,
            long epochMillis,
            Call<Optional<IndexedTimestamp>> call) {
        StoredSegment segment = StoredSegment.of(topic, asked.number());
        if (segment.generation() != asked.generation()) {
            call.complete(Optional.empty());
            return;
        }
        Optional<Long> peakBefore = call.fields().get(KnownFields.PEAK_BEFORE);
        PeerCall<Optional<IndexedTimestamp>> question =
                peakBefore
                        .map(end -> PeerCalls.peakIn(segment, offset, end))
                        .orElseGet(() -> PeerCalls.timestampIn(segment, offset, epochMillis));
        Function<CopyReads, CompletionStage<Optional<IndexedTimestamp>>> here =
                copy ->
                        peakBefore.isPresent()
                                ? peakHere(copy, segment, offset, peakBefore.get())
                                : timestampHere(copy, segment, offset, epochMillis);
        call.completeWith(
                segments.ask(
                                segment,
                                question.toReplicas(),
                                call.isForwarded(),
                                Optional.empty(),
                                here)
                        .exceptionallyCompose(RoutedReads::withoutIndex));
    }

    private static CompletionStage<Optional<IndexedTimestamp>> withoutIndex(Throwable failure) {
        return ColdReadException.isCauseOf(failure)
                ? CompletableFuture.failedStage(failure)
                : CompletableFuture.completedStage(Optional.empty());
    }

    private static CompletionStage<Optional<IndexedTimestamp>> timestampHere(
            CopyReads copy, StoredSegment segment, long offset, long epochMillis) {
        return copy.timestampBounds(segment, offset, epochMillis)
                .thenApply(bounds -> bounds.map(RoutedReads::indexed));
    }

    private static CompletionStage<Optional<IndexedTimestamp>> peakHere(
            CopyReads copy, StoredSegment segment, long offset, long endOffset) {
        return copy.peakTimestamp(segment, offset, endOffset)
                .thenApply(
                        peak ->
                                peak.map(
                                        it ->
                                                new IndexedTimestamp(
                                                        it.offset(), it.timestampMillis())))
                .thenCompose(
                        peak ->
                                peak.isPresent()
                                        ? CompletableFuture.completedStage(peak)
                                        : timestampHere(copy, segment, offset, Long.MAX_VALUE));
    }

    private static IndexedTimestamp indexed(TimestampIndex.Bounds bounds) {
        return new IndexedTimestamp(bounds.offset(), bounds.latestMillis());
    }
}
