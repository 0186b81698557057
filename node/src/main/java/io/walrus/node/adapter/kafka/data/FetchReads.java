package io.walrus.node.adapter.kafka.data;

import io.walrus.internal.BatchCodec;
import io.walrus.metadata.CompactionState;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.segment.read.TopicOffsets;
import io.walrus.node.segment.read.TopicReads;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.read.RecordSink.Isolation;
import io.walrus.node.task.DirectBuffers;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.MemoryPlan.Fraction;
import io.walrus.node.task.NodeMemory;
import io.walrus.node.task.Reservation;
import io.walrus.node.task.Scheduler;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Fills the batches of fetches, and reads ahead for consumers that are catching up.
 *
 * <p>A consumer sends its next fetch only when it has processed the last reply, so the node
 * prepares the next few in the meantime. A prepared reply is valid for any consumer that asks for
 * the same offset and isolation and reads the same codecs, until a pass of compaction or a new
 * leader epoch changes the records. Any thread may call.
 */
final class FetchReads {

    /** A consumer that takes longer than this gains little from reading ahead. */
    private static final long KEEP_MILLIS = 1_000;

    /** With only one, the node and the consumer would often wait for each other. */
    private static final int REPLIES_AHEAD = 3;

    /**
     * What to read of a partition: the entries before {@code end}, up to {@code bytesMax}.
     *
     * @param codecs those of the stored batches that need not be expanded
     * @param batchBytesMax what {@code bytesMax} would be if the reply had no other partitions
     */
    record Range(
            TopicMetadata partition,
            long end,
            int bytesMax,
            Isolation isolation,
            Set<BatchCodec> codecs,
            int batchBytesMax) {}

    private record Start(
            Set<BatchCodec> codecs,
            long epoch,
            long topicId,
            Optional<CompactionState> passes,
            long topicOffset,
            Isolation isolation) {
        Start(Range range, long topicOffset) {
            this(
                    range.codecs(),
                    range.partition().epoch(),
                    range.partition().id(),
                    range.partition().compaction(),
                    topicOffset,
                    range.isolation());
        }
    }

    /** A reply that is being prepared. Its futures complete in this order. */
    private static final class Ahead {
        /** Where the following reply starts. It completes only if this one is full. */
        final CompletableFuture<Long> nextOffset = new CompletableFuture<>();

        final CompletableFuture<FetchedRecords> records = new CompletableFuture<>();

        /** The following read starts only now, or its thread could preempt the one that answers. */
        final CompletableFuture<Void> handedOver = new CompletableFuture<>();

        final Reservation memory;

        Ahead(Reservation memory) {
            this.memory = memory;
        }
    }

    private final MetadataService metadata;
    private final TopicReads reads;
    private final MemoryBudget budget;
    private final Scheduler scheduler;
    private final DirectBuffers buffers;
    private final Map<Start, Ahead> prepared = new ConcurrentHashMap<>();

    FetchReads(KafkaServices services) {
        this.metadata = services.metadata();
        this.reads = services.plane().reads();
        this.budget = services.memory().budget(NodeMemory.Use.READ_AHEAD);
        this.scheduler = services.scheduler();
        this.buffers =
                new DirectBuffers(
                        Fraction.FETCH_BUFFERS.of(
                                services.memory().budget(NodeMemory.Use.REPLIES)));
    }

    FetchedRecords emptyAt(long topicOffset, Isolation isolation) {
        return new FetchedRecords(buffers, topicOffset, isolation);
    }

    /** Returns records that were read ahead in place of empty ones, or else the given records. */
    CompletionStage<FetchedRecords> orPrepared(Range range, FetchedRecords records) {
        Ahead ahead =
                records.bytes() > 0
                        ? null
                        : prepared.remove(new Start(range, records.nextOffset()));
        if (ahead == null) {
            return CompletableFuture.completedStage(records);
        }
        return release(ahead)
                .thenApply(
                        found -> {
                            if (found.bytes() > 0 && found.bytes() <= range.bytesMax()) {
                                records.release();
                                return found;
                            }
                            found.release();
                            return records;
                        });
    }

    /** Starts to read from an offset, unless that would take the memory of the node's groups. */
    void readAhead(Range range, long topicOffset) {
        if (!range.partition().mayBeCompacted()
                || range.partition().compaction().filter(CompactionState::isRunning).isEmpty()) {
            readAhead(range, topicOffset, 1, CompletableFuture.completedStage(null));
        }
    }

    /**
     * Later replies get a smaller share of the memory, so that other partitions get their first.
     */
    private void readAhead(Range range, long topicOffset, int depth, CompletionStage<Void> turn) {
        var start = new Start(range, topicOffset);
        long usedBytesMax = (depth == 1 ? Fraction.NEXT_FETCH : Fraction.LATER_FETCHES).of(budget);
        if (!prepared.containsKey(start) && budget.usedBytes() + range.bytesMax() <= usedBytesMax) {
            prepare(range, start, depth * KEEP_MILLIS, turn);
        }
        Ahead ahead = prepared.get(start);
        if (ahead != null && depth < REPLIES_AHEAD) {
            var _ =
                    ahead.nextOffset.thenAccept(
                            next -> readAhead(range, next, depth + 1, ahead.handedOver));
        }
    }

    private void prepare(Range range, Start start, long keepMillis, CompletionStage<Void> turn) {
        var ahead = new Ahead(budget.newReservation());
        ahead.memory.add(range.bytesMax());
        if (prepared.putIfAbsent(start, ahead) != null) {
            ahead.memory.close();
            return;
        }
        FetchedRecords records = emptyAt(start.topicOffset(), range.isolation());
        records.limit(range.bytesMax(), 0, range.end());
        // After a failure, the fetch itself continues at the entry that failed.
        turn.thenCompose(now -> fill(range, records))
                .whenComplete(
                        (done, failure) -> {
                            if (records.isFull() && records.bytes() > 0) {
                                ahead.nextOffset.complete(records.nextOffset());
                            }
                            ahead.records.complete(records);
                            ahead.handedOver.complete(null);
                        });
        scheduler.schedule(keepMillis, () -> discard(start));
    }

    /** The timer knows only the key, so it keeps no records alive that a fetch has taken. */
    private void discard(Start start) {
        Ahead unclaimed = prepared.remove(start);
        if (unclaimed != null) {
            var _ = release(unclaimed).thenAccept(FetchedRecords::release);
        }
    }

    /**
     * Reads segment by segment. A given-up one is a gap in the offsets, but a missing one fails.
     */
    CompletionStage<Void> fill(Range range, FetchedRecords records) {
        long from = records.nextOffset();
        if (from >= range.end() || records.isFull()) {
            return CompletableFuture.completedStage(null);
        }
        TopicMetadata partition = range.partition();
        records.useEpochs(offset -> LeaderEpochs.at(latest(partition), offset));
        records.acceptBatches(range.codecs(), range.batchBytesMax());
        records.markHoles(partition.transactions().isPresent());
        records.useAppendTime(TopicSettings.usesAppendTime(partition.settings()));
        return reads.read(partition, TopicOffsets.placeOf(partition, from).orElseThrow(), records)
                .thenCompose(
                        result -> {
                            TopicOffsets.offsetOf(partition, result.next())
                                    .ifPresent(records::endReadAt);
                            return records.nextOffset() > from
                                    ? fill(range, records)
                                    : CompletableFuture.completedStage(null);
                        });
    }

    /** A read may have caught up with metadata that raises the epoch of its records. */
    private TopicMetadata latest(TopicMetadata partition) {
        return StoredTopic.of(partition).knownIn(metadata.view()).orElse(partition);
    }

    private CompletionStage<FetchedRecords> release(Ahead ahead) {
        return ahead.memory.closeAfter(() -> ahead.records);
    }
}
