package io.walrus.node.storage.copy;

import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.DescriptionCache;
import io.walrus.node.storage.packed.DescriptionCache.Item;
import io.walrus.node.storage.packed.DescriptionCache.Reload;
import io.walrus.node.storage.packed.StoredLog;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.storage.producer.ProducerHistoryFormat;
import io.walrus.wal.EntryVisitor;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Finds numbered entries in sealed segments, for a producer that lost a reply before a rollover.
 * The segment's summary has each producer's latest entries. Only an older entry needs a scan, and
 * one scan serves all appends that were in flight with it. Any thread may call.
 */
public final class EntryFinder {

    /** How much larger the producers are as objects than as bytes. */
    private static final int DECODED_FACTOR = 12;

    private record Decoded(ProducerHistory history, long memoryBytes) implements Item {}

    private final StoredLog log;
    private final ReplicaStore replicas;
    private final DescriptionCache cache;

    public EntryFinder(StoredLog log, ReplicaStore replicas) {
        this.log = log;
        this.replicas = replicas;
        this.cache = log.cache();
    }

    /**
     * The offset of the entry, or empty if the segment does not have it. Fails if the segment is
     * not sealed, or is damaged.
     *
     * @param sealedCount is asked once the segment is known to be sealed
     */
    public CompletionStage<OptionalLong> find(
            StoredSegment segment, ProducerSequence mark, LongSupplier sealedCount) {
        if (!replicas.isSealed(segment)) {
            return CompletableFuture.failedStage(
                    new SegmentStateException(
                            "expected a sealed segment, but " + segment + " is open"));
        }
        long count = Math.min(sealedCount.getAsLong(), replicas.count(segment));
        Supplier<CompletionStage<OptionalLong>> scan =
                () -> replicas.producers().afterOtherScans(() -> search(segment, mark));
        return decoded(segment, count)
                .thenCompose(all -> findIn(all.history(), segment, mark, scan));
    }

    private CompletionStage<Decoded> decoded(StoredSegment segment, long count) {
        Decoded known = cache.find(segment, Decoded.class, count);
        if (known != null) {
            return CompletableFuture.completedStage(known);
        }
        return replicas.producers()
                .of(segment, count)
                .thenApply(bytes -> cache.keep(segment, count, decode(bytes), Reload.CHEAP));
    }

    private static Decoded decode(byte[] bytes) {
        return new Decoded(
                ProducerHistoryFormat.decode(bytes), (long) DECODED_FACTOR * bytes.length);
    }

    /** Answers from a segment's producers, or with a scan if they may have forgotten the entry. */
    public static CompletionStage<OptionalLong> findIn(
            ProducerHistory history,
            StoredSegment segment,
            ProducerSequence mark,
            Supplier<CompletionStage<OptionalLong>> scan) {
        OptionalLong offset =
                history.placeOf(mark)
                        .map(place -> OptionalLong.of(place.offset()))
                        .orElse(OptionalLong.empty());
        return offset.isPresent() || history.wouldRemember(mark, segment.number())
                ? CompletableFuture.completedStage(offset)
                : scan.get();
    }

    private OptionalLong search(StoredSegment segment, ProducerSequence mark) {
        Window window = cache.find(segment, Window.class, mark.producer());
        if (window == null || !window.covers(mark.sequence())) {
            // The producer asks for its other entries at once, so the window may expire.
            window = cache.keep(segment, mark.producer(), scan(segment, mark), Reload.CHEAP);
        }
        return window.offsetOf(mark.sequence());
    }

    private Window scan(StoredSegment segment, ProducerSequence mark) {
        var window = new Window(mark);
        long next = 0;
        while (true) {
            long from = next;
            next = replicas.read(segment, from, () -> log.visitHeaders(segment, from, window));
            if (next == from) {
                return window;
            }
        }
    }

    /** The offsets of one producer's entries before and after a sequence number. */
    private static final class Window implements EntryVisitor, Item {

        /** More than a client has in flight on one connection. */
        private static final int REACH = 8_192;

        private static final long ABSENT = -1;

        private final long producer;
        private final long firstSequence;
        private final long[] offsets = new long[2 * REACH];

        Window(ProducerSequence middle) {
            producer = middle.producer();
            firstSequence = Math.max(0, middle.sequence() - REACH);
            Arrays.fill(offsets, ABSENT);
        }

        @Override
        public boolean visit(long offset, long appendedMillis, ByteBuffer stored) {
            ProducerSequence mark = EntryHeader.markOf(offset, stored);
            if (mark.producer() == producer && covers(mark.sequence())) {
                offsets[(int) (mark.sequence() - firstSequence)] = offset;
            }
            return true;
        }

        boolean covers(long sequence) {
            return sequence >= firstSequence && sequence - firstSequence < offsets.length;
        }

        OptionalLong offsetOf(long sequence) {
            long offset = offsets[(int) (sequence - firstSequence)];
            return offset == ABSENT ? OptionalLong.empty() : OptionalLong.of(offset);
        }

        @Override
        public long memoryBytes() {
            return (long) Long.BYTES * offsets.length;
        }
    }
}
