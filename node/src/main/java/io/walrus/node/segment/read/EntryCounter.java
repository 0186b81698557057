package io.walrus.node.segment.read;

import io.walrus.internal.WholeBatch;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.engine.BatchVisitor.Choice;
import io.walrus.node.storage.read.ColdReadException;
import io.walrus.node.storage.read.ReadResult;
import io.walrus.node.storage.read.RecordSink;
import io.walrus.node.task.ConcurrencyLimit;
import io.walrus.node.task.Requester;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.Stages;
import io.walrus.protocol.ReadableEntries;
import io.walrus.report.EntryCount;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts the entries among a partition's offsets, so that no hole counts as lag.
 *
 * <p>The metadata has the number of records in a whole compacted segment. Other holes are found by
 * reading, up to a limit; beyond it, the upper bound of {@link ReadableEntries} applies. From the
 * last stable offset on, the records of open transactions count too. Any thread may call; nothing
 * blocks. The lock guards the remembered counts.
 */
public final class EntryCounter {

    private static final int READ_ENTRIES_MAX = 10_000;
    private static final int READ_BYTES_MAX = 4 << 20;

    /** A backlog that seems this many times as large as a limit is not worth reading. */
    private static final int FAR_FACTOR = 3;

    /** Long counts take turns after this many bytes, so that they do not delay short ones. */
    private static final int STEP_BYTES = 256 << 10;

    private static final int STEPS_IN_FLIGHT_MAX = 4;
    private static final int RUNNING_MAX = 10_000;
    private static final int REMEMBERED_MAX = 16_384;
    private static final long WAIT_MILLIS = 1_000;

    /** A count stays valid until a failover, compaction or a loss changes what can be read. */
    private record Key(long topicId, long from, long epoch, long generations, long givenUp) {
        static Key of(TopicMetadata topic, long from) {
            return new Key(
                    topic.id(),
                    from,
                    topic.epoch(),
                    topic.segments().stream().mapToLong(SegmentMetadata::generation).sum(),
                    topic.segments().stream().filter(SegmentMetadata::isGivenUp).count());
        }
    }

    /** The entries before the topic offset {@code next}, and what was read to count them. */
    private record Progress(long next, long entries, long readEntries, long readBytes) {}

    private final TopicReads reads;
    private final Scheduler scheduler;
    private final ConcurrencyLimit steps = new ConcurrencyLimit(STEPS_IN_FLIGHT_MAX);
    private final AtomicInteger running = new AtomicInteger();

    /** Keeps each report from reading the backlog of a stopped reader again. */
    private final Map<Key, Progress> remembered = new LinkedHashMap<>(16, 0.75f, true);

    public EntryCounter(TopicReads reads, Scheduler scheduler) {
        this.reads = reads;
        this.scheduler = scheduler;
    }

    /**
     * Counts the entries from a topic offset to the end of a range. Completes within a second, and
     * never fails.
     *
     * @param requester gets the upper bound if it cannot wait for a download. The count then
     *     continues, for the next request
     */
    public CompletionStage<EntryCount> count(
            TopicMetadata topic, ReadableEntries range, long from, Requester requester) {
        long bound = range.lagAt(from);
        boolean isExact = bound == 0 || !TopicReads.mayHaveHoles(topic);
        if (isExact || running.get() >= RUNNING_MAX) {
            return CompletableFuture.completedStage(new EntryCount(bound, isExact));
        }
        running.incrementAndGet();
        var run = new Run(topic, range, Math.max(from, range.start()), requester);
        Runnable cancel = scheduler.scheduleTimeout(WAIT_MILLIS, () -> run.finish(false));
        run.enqueue();
        Stages.onSuccess(run.ended, ended -> cancel.run());
        return run.result;
    }

    private synchronized Progress recall(Key key, long end) {
        Progress known = remembered.get(key);
        return known != null && known.next() <= end ? known : new Progress(key.from(), 0, 0, 0);
    }

    private synchronized void remember(Key key, Progress progress) {
        remembered.put(key, progress);
        if (remembered.size() > REMEMBERED_MAX) {
            remembered.remove(remembered.keySet().iterator().next());
        }
    }

    /** One count. Its steps follow each other, and the timer may finish it at any time. */
    private final class Run implements RecordSink {
        private final CompletableFuture<EntryCount> result = new CompletableFuture<>();
        private final CompletableFuture<Void> ended = new CompletableFuture<>();
        private final Requester requester;
        private final TopicMetadata topic;
        private final ReadableEntries range;
        private final Key key;
        private final int readEntriesMax;
        private volatile Progress progress;
        private Isolation isolation = Isolation.COMMITTED;
        private long segmentBase;
        private long stepBytes;

        Run(TopicMetadata topic, ReadableEntries range, long from, Requester requester) {
            this.requester = requester;
            this.topic = topic;
            this.range = range;
            this.key = Key.of(topic, from);
            // A far backlog may still consist of holes, which a read of one entry passes.
            this.readEntriesMax =
                    range.lagAt(from) > FAR_FACTOR * READ_ENTRIES_MAX ? 1 : READ_ENTRIES_MAX;
            this.progress = recall(key, range.end());
        }

        void enqueue() {
            var _ =
                    ColdReadException.retrying(
                                    Requester.of(() -> true, this::awaitStore),
                                    () -> steps.run(this::step))
                            .whenComplete(
                                    (done, failure) -> {
                                        if (failure != null) {
                                            finish(false);
                                        }
                                        if (ended.isDone()) {
                                            running.decrementAndGet();
                                        } else {
                                            enqueue();
                                        }
                                    });
        }

        private CompletionStage<Boolean> awaitStore(CompletionStage<Void> download) {
            Stages.onSuccess(
                    requester.awaitStore(download),
                    resumes -> {
                        if (!resumes) {
                            answer(false);
                        }
                    });
            return download.thenApply(arrived -> true);
        }

        void finish(boolean isExact) {
            ended.complete(null);
            answer(isExact);
        }

        private void answer(boolean isExact) {
            Progress reached = progress;
            long entries = reached.entries() + range.lagAt(reached.next());
            result.complete(new EntryCount(Math.min(entries, range.lagAt(key.from())), isExact));
        }

        private CompletionStage<Void> step() {
            passKnownSegments();
            if (progress.next() >= range.end()) {
                finish(isolation == Isolation.COMMITTED);
            } else if (isExhausted()) {
                finish(false);
            }
            if (ended.isDone()) {
                return CompletableFuture.completedStage(null);
            }
            stepBytes = 0;
            CursorPosition place = TopicOffsets.placeOf(topic, progress.next()).orElseThrow();
            if (readEntriesMax == 1
                    && topic.partFrom(place.segment())
                            .filter(part -> part.segment().isOffloaded())
                            .isPresent()) {
                // A download would hardly improve the bound of a far backlog.
                finish(false);
                return CompletableFuture.completedStage(null);
            }
            return reads.read(topic, place, this).thenAccept(this::afterRead);
        }

        private boolean isExhausted() {
            long entryBytes = progress.readBytes() / Math.max(1, progress.readEntries());
            return entriesMax() <= 0
                    || progress.readBytes() >= READ_BYTES_MAX
                    || entryBytes * range.lagAt(progress.next()) > FAR_FACTOR * READ_BYTES_MAX;
        }

        /** Counts the next segments without reading them, as long as the metadata suffices. */
        private void passKnownSegments() {
            for (SegmentMetadata segment : topic.segments()) {
                long next = progress.next();
                long end = Math.min(range.end(), segment.endOffset().orElse(Long.MAX_VALUE));
                if (end <= next) {
                    continue;
                }
                boolean isWhole = end - next == segment.count().orElse(-1);
                if (segment.isGivenUp()) {
                    advance(end, 0);
                } else if (segment.remote().isPresent() && isWhole) {
                    advance(end, segment.remote().get().records());
                } else if (segment.compacted().isPresent() && isWhole) {
                    advance(end, segment.records());
                } else if (!segment.isCleaned() && topic.transactions().isEmpty()) {
                    advance(end, end - next);
                } else {
                    return;
                }
            }
        }

        private void advance(long next, long entries) {
            Progress last = progress;
            progress =
                    new Progress(
                            next, last.entries() + entries, last.readEntries(), last.readBytes());
        }

        private void afterRead(ReadResult read) {
            Progress last = progress;
            long next =
                    Math.min(range.end(), TopicOffsets.offsetOf(topic, read.next()).orElseThrow());
            progress =
                    new Progress(
                            next,
                            last.entries() + read.count(),
                            last.readEntries() + read.count(),
                            last.readBytes() + stepBytes);
            boolean isHeldBack = next <= last.next();
            if (isolation == Isolation.COMMITTED) {
                remember(key, progress);
                isolation = isHeldBack ? Isolation.NOT_ABORTED : isolation;
            } else if (isHeldBack) {
                finish(false);
            }
        }

        @Override
        public Isolation isolation() {
            return isolation;
        }

        @Override
        public void startSegment(SegmentMetadata segment) {
            segmentBase = segment.baseOffset().orElse(range.end());
        }

        @Override
        public boolean offer(long offset, long appendedMillis, ByteBuffer stored) {
            if (segmentBase + offset >= range.end() || stepBytes >= STEP_BYTES) {
                return false;
            }
            stepBytes += stored.remaining();
            return true;
        }

        @Override
        public Choice offerBatch(long offset, long appendedMillis, WholeBatch batch) {
            if (segmentBase + offset >= range.end() || stepBytes >= STEP_BYTES) {
                return Choice.STOP;
            }
            if (segmentBase + offset + batch.offsetCount() > range.end()) {
                return Choice.EXPAND;
            }
            stepBytes += batch.payloadBytes();
            return Choice.TAKE;
        }

        @Override
        public int entriesMax() {
            return (int) (readEntriesMax - progress.readEntries());
        }

        @Override
        public int bytesWanted() {
            return entriesMax() == 1 ? 1 : STEP_BYTES;
        }

        @Override
        public boolean wantsReadAhead() {
            return false;
        }
    }
}
