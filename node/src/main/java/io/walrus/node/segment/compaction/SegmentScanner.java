package io.walrus.node.segment.compaction;

import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.Reason;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.read.ColdReadException;
import io.walrus.node.storage.read.ReadResult;
import io.walrus.node.storage.read.RecordSink;
import io.walrus.node.task.Pace;
import io.walrus.node.task.Stages;
import io.walrus.node.task.TimeSlice;
import io.walrus.protocol.RecordFormat;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/**
 * Reads whole segments for a pass, from wherever they are, in short and throttled steps. Each step
 * fills a {@link Batch}, which a storage worker then processes. One scan runs at a time.
 */
final class SegmentScanner {

    static final CompletionStage<Void> DONE = CompletableFuture.completedStage(null);

    static final int STEP_ENTRIES_MAX = 16_384;
    static final int STEP_BYTES_MAX = 1 << 20;

    /** Spreads throttled work evenly over time. */
    private static final int BUSY_STEP_BYTES_MAX = 128 << 10;

    /** Reading an entry costs this many times less than rewriting it. */
    private static final int READS_PER_WRITE = 4;

    /** Reading the clock costs a tenth as much as scanning an entry. */
    private static final int ENTRIES_PER_CHECK = 16;

    /** Collects the entries of one step. */
    interface Batch {
        /**
         * Takes an entry; it must not block.
         *
         * @param index how many entries of the segment come before this one
         */
        void add(long index, long offset, long appendedMillis, ByteBuffer stored);

        /** Processes and forgets the entries, on a storage worker. Returns the bytes it wrote. */
        long flush(Runnable afterEntry);

        /**
         * Whether the entries must have their headers, even if another node has them. They then
         * include markers and aborted records.
         */
        default boolean needsStoredEntries() {
            return false;
        }

        /** Returns the first index from this one on whose entry is needed. */
        default long nextNeeded(long index) {
            return index;
        }
    }

    private final StoredTopic topic;
    private final CleanerNode node;
    private final Pace pace;
    private final LongConsumer afterStep;
    private final TimeSlice slice;

    /** Whether the node took appends when the current step began. */
    private boolean isBusy;

    private int entries;

    /**
     * @param afterStep gets the bytes that a step has read, and throws to end the scan
     */
    SegmentScanner(StoredTopic topic, CleanerNode node, Pace pace, LongConsumer afterStep) {
        this.topic = topic;
        this.node = node;
        this.pace = pace;
        this.afterStep = afterStep;

        this.slice = new TimeSlice(node.scheduler());
    }

    /**
     * Fails unless the segment has exactly the number of entries that the metadata states. A
     * segment that retention removes just ends early, since all records before it are gone too.
     */
    CompletionStage<Void> scan(SegmentMetadata segment, Batch batch) {
        return scan(segment, 0, batch);
    }

    /** Like the method above, from an offset on. Unless that is 0, offsets serve as indexes. */
    CompletionStage<Void> scan(SegmentMetadata segment, long from, Batch batch) {
        return segment.isGivenUp()
                ? DONE
                : repeat(new Scan(segment, from, batch)::step)
                        .exceptionallyCompose(
                                failure ->
                                        isRemoved(segment)
                                                ? DONE
                                                : CompletableFuture.failedStage(failure));
    }

    /** Keeps an append from waiting for a whole step. */
    void giveWay() {
        if (isBusy && ++entries % ENTRIES_PER_CHECK == 0) {
            slice.yieldIfOver();
        }
    }

    boolean isRemoved(SegmentMetadata segment) {
        return topic.segment(segment.number()).isRemovedIn(node.metadata().view());
    }

    <T> CompletionStage<T> onWorker(Supplier<T> work) {
        return node.store().onWorker(work);
    }

    /** Starts an action on a storage worker for one item after the other, until one fails. */
    <T> CompletionStage<Void> forEach(List<T> items, Function<T, CompletionStage<?>> action) {
        return Stages.inOrder(
                items, item -> onWorker(() -> action.apply(item)).thenCompose(stage -> stage));
    }

    /** Starts a step on a storage worker, again and again until it completes with false. */
    CompletionStage<Void> repeat(Supplier<CompletionStage<Boolean>> step) {
        return Stages.repeat(() -> onWorker(step).thenCompose(Function.identity()));
    }

    /** Returns the {@link RecordFormat} flags of a stored entry; a plain one has none. */
    static int flagsOf(long offset, ByteBuffer stored) {
        return EntryHeader.isRecord(stored) ? stored.get(EntryHeader.bodyStart(offset, stored)) : 0;
    }

    static boolean isTombstone(int flags) {
        return (flags & RecordFormat.KEY) != 0 && (flags & RecordFormat.NULL_VALUE) != 0;
    }

    private final class Scan implements RecordSink {
        private final SegmentMetadata known;
        private final StoredSegment segment;
        private final Batch batch;
        private long offset;
        private long index;
        private long stepBytes;
        private int stepBytesMax;

        /** Whether the scan may not see all entries, and so cannot count them. */
        private final boolean indexesByOffset;

        private final long endIndex;

        Scan(SegmentMetadata known, long from, Batch batch) {
            this.known = known;
            this.segment = new StoredSegment(topic, known.number(), known.generation());
            this.batch = batch;
            boolean mayHaveMarkers =
                    known.generation() == 0
                            && topic.knownIn(node.metadata().view())
                                    .flatMap(TopicMetadata::transactions)
                                    .isPresent();
            this.indexesByOffset = mayHaveMarkers || from > 0;
            this.endIndex = indexesByOffset ? known.count().orElseThrow() : known.records();
            this.offset = from;
            this.index = from;
        }

        CompletionStage<Boolean> step() {
            long written = batch.flush(SegmentScanner.this::giveWay);
            long read = stepBytes;
            stepBytes = 0;
            afterStep.accept(read);
            long needed = batch.nextNeeded(index);
            if (known.records() == known.count().orElseThrow()) {
                // Without holes, an entry's index is its offset.
                index = needed;
                offset = needed;
            }
            isBusy = !node.load().isIdle();
            stepBytesMax = isBusy ? BUSY_STEP_BYTES_MAX : STEP_BYTES_MAX;
            return pace.after(written + read / READS_PER_WRITE)
                    .thenCompose(
                            paid ->
                                    needed >= endIndex
                                            ? CompletableFuture.completedStage(false)
                                            : read().thenApply(this::advance));
        }

        private CompletionStage<ReadResult> read() {
            return batch.needsStoredEntries()
                    ? node.dumps().read(segment, offset, this)
                    : ColdReadException.retrying(
                            () -> node.reader().read(segment, offset, false, this));
        }

        private boolean advance(ReadResult result) {
            index = indexesByOffset ? result.next().offset() : index;
            boolean isEnd = result.stop() != ReadResult.Stop.LIMIT;
            if (isEnd ? index != endIndex : index > endIndex) {
                throw Reason.STALE_VIEW.refusal(
                        "expected %d entries in %s, found %d".formatted(endIndex, segment, index));
            }
            offset = result.next().offset();
            return true;
        }

        @Override
        public boolean offer(long entryOffset, long appendedMillis, ByteBuffer stored) {
            if (stepBytes > 0 && stepBytes + stored.remaining() > stepBytesMax) {
                return false;
            }
            stepBytes += stored.remaining();
            index = indexesByOffset ? entryOffset : index;
            batch.add(index++, entryOffset, appendedMillis, stored);
            giveWay();
            return true;
        }

        @Override
        public int entriesMax() {
            return STEP_ENTRIES_MAX;
        }

        @Override
        public int bytesWanted() {
            return stepBytesMax;
        }

        /** A pass takes a second processor only if no append needs it. */
        @Override
        public boolean wantsReadAhead() {
            return !isBusy;
        }
    }
}
