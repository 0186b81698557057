package io.walrus.node.storage.copy;

import static io.walrus.node.storage.format.SegmentStreams.streamOf;

import io.walrus.metadata.CursorPosition;
import io.walrus.node.storage.engine.DamageRecord;
import io.walrus.node.storage.engine.HeldStreams;
import io.walrus.node.storage.engine.HoleException;
import io.walrus.node.storage.engine.SegmentLog;
import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.engine.StorageFailures;
import io.walrus.node.storage.engine.UnsureSegments;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.packed.PackOptions;
import io.walrus.node.storage.packed.PackedSegment;
import io.walrus.node.storage.packed.PackedSegments;
import io.walrus.node.storage.packed.StoredLog;
import io.walrus.node.storage.producer.ProducerMemory;
import io.walrus.node.task.SharedRounds;
import io.walrus.wal.Entry;
import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * The segments that other nodes lead, as replicas on this one: stored as their leader sends them,
 * or copied from another replica. Any thread may call; nothing blocks.
 */
public final class ReplicaStore {

    private final Wal wal;
    private final LongAdder servedBytes = new LongAdder();
    private final SegmentLog log;
    private final PackedSegments packed;
    private final Executor workers;
    private final CursorLogs cursors;
    private final DamageRecord damage;
    private final UnsureSegments unsure;
    private final SealedProducers producers;
    private final SharedSeals seals;
    private final BatchSavings savings;
    private final ProducerMemory producerMemory;
    private final Consumer<StoredSegment> whenDamaged;
    private final Map<StoredSegment, ReplicaWriter> writers = new ConcurrentHashMap<>();
    private final SharedRounds<Void> syncs = new SharedRounds<>(this::syncNow);

    /**
     * Segments that were sealed without a stream. The metadata refuses new writes to them, also
     * after a restart; this set refuses a write that had passed that check before the fence.
     */
    private final Set<StoredSegment> sealedEmpty = ConcurrentHashMap.newKeySet();

    /**
     * @param whenDamaged called each time a read finds damage
     */
    public ReplicaStore(
            Wal wal,
            SegmentLog log,
            PackedSegments packed,
            DamageRecord damage,
            UnsureSegments unsure,
            Executor workers,
            CursorLogs cursors,
            ProducerMemory producerMemory,
            Consumer<StoredSegment> whenDamaged) {
        this.cursors = cursors;
        this.producerMemory = producerMemory;
        this.damage = damage;
        this.unsure = unsure;
        this.packed = packed;
        this.whenDamaged = whenDamaged;
        this.wal = wal;
        this.log = log;
        this.workers = workers;
        this.producers = new SealedProducers(new StoredLog(wal, packed), packed, this, workers);
        this.seals = new SharedSeals(wal, workers);
        this.savings = new BatchSavings(wal, packed.descriptions());
    }

    /** What batches save in the segments on this node, including those that it leads. */
    public BatchSavings savings() {
        return savings;
    }

    /** The producers of the sealed segments on this node, including those that it led. */
    public SealedProducers producers() {
        return producers;
    }

    /** Whether a {@link #describeJob} has anything to do for a segment with this agreed count. */
    public boolean mayDescribe(StoredSegment segment, long count) {
        return packed.descriptions().isMissing(segment)
                && count(segment) >= count
                && !isDamaged(segment);
    }

    /** Prepares to describe the first {@code count} entries of a segment that is sealed here. */
    public SegmentJob describeJob(StoredSegment segment, long count) {
        return new DescribeJob(new StoredLog(wal, packed), packed, this, segment, count);
    }

    /** Prepares to hash the first {@code count} entries of a segment that is sealed here. */
    public HashJob hashJob(StoredSegment segment, long count, PackOptions options) {
        return new HashJob(new StoredLog(wal, packed), this, segment, count, options.stepBytes());
    }

    private ReplicaWriter writer(StoredSegment segment) {
        return writers.computeIfAbsent(
                segment,
                one ->
                        new ReplicaWriter(
                                one,
                                wal,
                                packed.originals(),
                                savings,
                                packed.descriptions().growing().feedOf(one),
                                producerMemory,
                                workers,
                                sealedEmpty.contains(one)));
    }

    /**
     * Stores entries from the segment's leader. Those that are here already are left out, and
     * nothing is stored behind a gap.
     *
     * @return how many entries of the segment are stored as the fsync policy promises; fails if it
     *     is fenced or the disk refuses
     */
    public CompletionStage<Long> store(
            StoredSegment segment, long offset, List<ByteBuffer> entries, Instant appendedAt) {
        if (damage.isDamaged(segment)) {
            return CompletableFuture.failedStage(damaged(segment));
        }
        return hasOnlyBlocks(segment)
                ? CompletableFuture.failedStage(takesNoEntries(segment))
                : writer(segment).store(offset, entries, appendedAt);
    }

    /** As {@link #store}, for entries that another node has. */
    public CompletionStage<Long> copy(
            StoredSegment segment, long offset, List<ByteBuffer> entries, Instant appendedAt) {
        return copy(segment, offset, entries, appendedAt, Long.MAX_VALUE);
    }

    /** Like the method above, for only the entries before the offset {@code end}. */
    public CompletionStage<Long> copy(
            StoredSegment segment,
            long offset,
            List<ByteBuffer> entries,
            Instant appendedAt,
            long end) {
        if (packed.isPacked(segment)) {
            return CompletableFuture.completedStage(count(segment));
        }
        return hasOnlyBlocks(segment)
                ? CompletableFuture.failedStage(takesNoEntries(segment))
                : writer(segment).copy(offset, entries, appendedAt, end);
    }

    /** Whether an append would create a stream that must not exist. */
    public boolean hasOnlyBlocks(StoredSegment segment) {
        return segment.generation() > 0 || packed.isPacked(segment);
    }

    private static SegmentStateException takesNoEntries(StoredSegment segment) {
        return new SegmentStateException(segment + " is sealed and no longer accepts entries");
    }

    /** Whether these bytes are a single entry with a header that this release can read. */
    public static boolean isStoredEntry(ByteBuffer stored) {
        return EntryHeader.isOn(stored)
                && !EntryHeader.isPlaceholder(stored)
                && !EntryHeader.isBatch(stored);
    }

    /** Takes nothing more from the segment's leader; completes with the number of entries. */
    public CompletionStage<Long> fence(StoredSegment segment) {
        return hasOnlyBlocks(segment)
                ? CompletableFuture.completedStage(count(segment))
                : writer(segment)
                        .fence()
                        .thenApply(written -> packed.isPacked(segment) ? count(segment) : written);
    }

    /**
     * Stores where the leader of that open segment has moved the shared cursor, which may be this
     * node; an earlier place changes nothing. Fails if the segment is fenced.
     */
    public CompletionStage<Void> moveCursor(StoredSegment segment, CursorPosition place) {
        return writer(segment)
                .moveCursor(
                        () -> cursors.tryAdvance(segment.topic(), segment.number(), place),
                        () -> cursors.of(segment.topic()).reach(segment.number(), place));
    }

    /**
     * Completes when all that is in the log is on disk, whatever the policy. Callers share syncs.
     */
    public CompletionStage<Void> sync() {
        return syncs.next();
    }

    private CompletionStage<Void> syncNow() {
        return onWorker(
                () -> {
                    wal.sync();
                    return null;
                });
    }

    /** Whether anything of the segment is here. */
    public boolean isHeld(StoredSegment segment) {
        return wal.exists(streamOf(segment)) || packed.isPacked(segment);
    }

    /** Whether the segment takes no more entries here, and these are on disk. */
    public boolean isSealed(StoredSegment segment) {
        return measureOriginal(segment, stream -> wal.isSealed(stream) ? 1 : 0) == 1
                || packed.isPacked(segment);
    }

    /**
     * Entries as the log keeps them, for a copy or a backup: at least one if there is one, and also
     * those that no reader may see yet. A batch is not divided.
     *
     * <p>Copies and backups number their entries by counting them. The result therefore starts
     * exactly at the offset and ends before the first hole, and a read at a hole fails.
     */
    public CompletionStage<List<Entry>> raw(StoredSegment segment, long offset, int bytesMax) {
        return onWorker(
                () -> {
                    boolean isWritten = offset < count(segment);
                    List<Entry> entries =
                            read(segment, offset, () -> log.batches(segment, offset, bytesMax));
                    int consecutive = 0;
                    while (consecutive < entries.size()
                            && entries.get(consecutive).offset() == offset + consecutive) {
                        consecutive++;
                    }
                    if (consecutive == 0
                            && (!entries.isEmpty() || (isWritten && offset < count(segment)))) {
                        throw new HoleException(segment, offset);
                    }
                    return entries.subList(0, consecutive);
                });
    }

    /** Counts bytes that were read for a client or another node. */
    public void served(long bytes) {
        servedBytes.add(bytes);
    }

    public long servedBytes() {
        return servedBytes.sum();
    }

    /** Runs a read that starts at that offset, and records the damage that it finds. */
    public <T> T read(StoredSegment segment, long offset, Supplier<T> read) {
        try {
            return read.get();
        } catch (WalException refused) {
            if (StorageFailures.isDamage(refused)) {
                foundDamage(segment, offset);
            }
            throw refused;
        }
    }

    /** Records damage, and has it repaired. */
    public void foundDamage(StoredSegment segment, long offset) {
        damage.add(segment, offset);
        whenDamaged.accept(segment);
    }

    /** The end of the offsets that are here, whether or not readers may see them. */
    public long count(StoredSegment segment) {
        long written = measureOriginal(segment, wal::endOffset);
        PackedSegment blocks = packed.find(segment);
        return blocks == null ? written : blocks.count();
    }

    /** Call it before looking for the packed form, which may replace the original meanwhile. */
    private long measureOriginal(StoredSegment segment, ToLongFunction<String> ofStream) {
        return segment.generation() > 0 ? 0 : HeldStreams.measure(wal, streamOf(segment), ofStream);
    }

    /** Whether this copy has unreadable entries, or may lack entries that it once confirmed. */
    public boolean isDamaged(StoredSegment segment) {
        return damage.isDamaged(segment);
    }

    /** The segments of which this node may have lost its newest writes. */
    public UnsureSegments unsure() {
        return unsure;
    }

    /** See {@link DamageRecord#hidesEnd}. May block. */
    public boolean damageHidesEnd(StoredSegment segment) {
        return damage.hidesEnd(segment);
    }

    /** Whether the topic's cursor may be behind one that this node confirmed. May block. */
    public boolean isCursorDamaged(StoredTopic topic) {
        return cursors.of(topic).isDamaged();
    }

    /** The offsets that are known to be unreadable here, in order. */
    public List<Long> damagedOffsets(StoredSegment segment) {
        return damage.offsets(segment);
    }

    /** All segments for which {@link #isDamaged} is true. */
    public List<StoredSegment> damaged() {
        return damage.segments();
    }

    private static WalException damaged(StoredSegment segment) {
        return new WalException(
                WalException.Kind.DAMAGED,
                "the copy of %s on this node is damaged".formatted(segment));
    }

    /**
     * Deletes a damaged copy so that it can be copied again. It counts as damaged, also after a
     * crash, until the new copy is sealed.
     */
    public CompletionStage<Void> clear(StoredSegment segment) {
        return writer(segment)
                .clear(
                        () -> {
                            damage.beginReplacing(segment);
                            packed.delete(segment);
                            damage.emptied(segment);
                        });
    }

    /**
     * Freezes a segment that has at least so many entries; on disk when it completes. More of them
     * stay, because another recovery may have counted on them. An empty segment gets no stream.
     */
    public CompletionStage<Void> seal(StoredSegment segment, long count) {
        if (count == 0 && !isHeld(segment) && !damage.isDamaged(segment)) {
            sealedEmpty.add(segment);
            removeWriter(segment);
            return CompletableFuture.completedStage(null);
        }
        long found = count(segment);
        if (found < count) {
            return CompletableFuture.failedStage(
                    new SegmentStateException(
                            "expected at least %d entries in %s, found %d"
                                    .formatted(count, segment, found)));
        }
        if (hasOnlyBlocks(segment)) {
            return CompletableFuture.runAsync(() -> sealed(segment, count), workers);
        }
        CompletionStage<Void> exists =
                isHeld(segment)
                        ? CompletableFuture.completedStage(null)
                        : CompletableFuture.runAsync(() -> wal.create(streamOf(segment)), workers);
        return exists.thenCompose(created -> seals.seal(streamOf(segment)))
                .exceptionallyCompose(
                        failure ->
                                packed.isPacked(segment)
                                        ? CompletableFuture.completedStage(null)
                                        : CompletableFuture.failedStage(failure))
                .thenRunAsync(() -> sealed(segment, count), workers);
    }

    private void sealed(StoredSegment segment, long count) {
        // The stream may have been deleted and begun again while its seal was waiting.
        if (count(segment) < count) {
            throw new SegmentStateException(
                    "%s was deleted while it was being sealed".formatted(segment));
        }
        if (damage.isBeingReplaced(segment)) {
            damage.forget(segment);
        }
        removeWriter(segment).ifPresent(scan -> scan.reportTo(producers, segment));
    }

    /** Removes this generation of a segment from this node, in both forms. */
    public CompletionStage<Void> drop(StoredSegment segment) {
        return CompletableFuture.runAsync(() -> dropNow(segment), workers);
    }

    /** Like {@link #drop}, but blocks. */
    public void dropNow(StoredSegment segment) {
        removeWriter(segment);
        sealedEmpty.remove(segment);
        packed.delete(segment);
        savings.forget(segment);
        damage.forget(segment);
    }

    public void forget(StoredTopic topic) {
        damage.forget(topic);
        savings.forget(topic);
        packed.originals().forget(topic);
        sealedEmpty.removeIf(segment -> segment.topic().equals(topic));
        writers.keySet().stream()
                .filter(segment -> segment.topic().equals(topic))
                .forEach(this::removeWriter);
    }

    /** Returns the producers that the writer knew. */
    private Optional<ProducerScan> removeWriter(StoredSegment segment) {
        return Optional.ofNullable(writers.remove(segment))
                .flatMap(ReplicaWriter::releaseProducers);
    }

    private <T> CompletionStage<T> onWorker(Supplier<T> work) {
        return CompletableFuture.supplyAsync(work, workers);
    }
}
