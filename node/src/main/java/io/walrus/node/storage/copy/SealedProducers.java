package io.walrus.node.storage.copy;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.DescriptionCache;
import io.walrus.node.storage.packed.DescriptionCache.Item;
import io.walrus.node.storage.packed.DescriptionCache.Reload;
import io.walrus.node.storage.packed.Descriptions;
import io.walrus.node.storage.packed.PackedSegments;
import io.walrus.node.storage.packed.StoredLog;
import io.walrus.node.storage.producer.ProducerHistoryFormat;
import io.walrus.node.storage.producer.ProducerTable;
import io.walrus.node.storage.producer.SegmentSummary;
import io.walrus.node.storage.producer.SegmentTransactions;
import io.walrus.wal.EntryVisitor;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reports the producers and transactions of the sealed segments on this node, for readers and for
 * the leader of a later segment. The answer comes from the table that the node kept while it stored
 * the segment, as its leader or as a follower. Otherwise it comes from the segment's stored
 * description, or from a scan if it has none.
 *
 * <p>Thread-safe. The lock guards the order of the scans. They run one at a time, so that a node
 * with many topics does not occupy every storage worker.
 */
public final class SealedProducers {

    private record Producers(Buffer encoded) implements Item {
        @Override
        public long memoryBytes() {
            return encoded.length();
        }
    }

    /** Cached on their own, because readers do not need the much larger producers. */
    private record Transactions(SegmentTransactions outcomes) implements Item {
        @Override
        public long memoryBytes() {
            return outcomes.memoryBytes();
        }
    }

    /** Builds a summary from the entries that a job reads, unless it is already known. */
    static final class Draft {
        private final ProducerScan scan = new ProducerScan();
        private final Optional<SegmentSummary> known;
        private final int segment;
        private final long count;

        private Draft(Optional<SegmentSummary> known, int segment, long count) {
            this.known = known;
            this.segment = segment;
            this.count = count;
        }

        void add(ByteBuffer stored) {
            if (known.isEmpty() && EntryHeader.isOn(stored)) {
                scan.add(stored);
            }
        }

        /** Empty if an entry was of an unknown kind. */
        Optional<SegmentSummary> finish() {
            return scan.end() == count ? SegmentSummary.of(scan.table(), segment) : known;
        }
    }

    private final StoredLog log;
    private final Descriptions descriptions;
    private final DescriptionCache cache;
    private final ReplicaStore replicas;
    private final Executor workers;
    private CompletionStage<?> lastScan = CompletableFuture.completedStage(null);

    SealedProducers(StoredLog log, PackedSegments packed, ReplicaStore replicas, Executor workers) {
        this.log = log;
        this.descriptions = packed.descriptions();
        this.cache = descriptions.cache();
        this.replicas = replicas;
        this.workers = workers;
    }

    /** Keeps what the writer of a segment knew when it was sealed with that count. */
    public void remember(StoredSegment segment, long count, ProducerTable table) {
        SegmentSummary.of(table, segment.number())
                .ifPresent(summary -> keep(segment, count, summary));
    }

    Draft draft(StoredSegment segment, long count) {
        return new Draft(known(segment, count), segment.number(), count);
    }

    /** Whether {@link #of} can answer from memory. */
    public boolean isKnown(StoredSegment segment, long count) {
        return cache.find(segment, Producers.class, count) != null;
    }

    /**
     * The producers of a segment's first {@code count} entries, in {@link ProducerHistoryFormat}.
     * Fails if this node cannot read all of them.
     */
    public CompletionStage<byte[]> of(StoredSegment segment, long count) {
        return part(segment, count, Producers.class, all -> new Producers(all.producers()))
                .thenApply(found -> found.encoded().getBytes());
    }

    /** Likewise, the transactions. */
    public CompletionStage<SegmentTransactions> transactionsOf(StoredSegment segment, long count) {
        return part(segment, count, Transactions.class, all -> new Transactions(all.transactions()))
                .thenApply(Transactions::outcomes);
    }

    /** The transactions, or null if they have to be read first. */
    public @Nullable SegmentTransactions knownTransactions(StoredSegment segment, long count) {
        Transactions known = cache.find(segment, Transactions.class, count);
        return known == null ? null : known.outcomes();
    }

    private <T extends Item> CompletionStage<T> part(
            StoredSegment segment, long count, Class<T> type, Function<SegmentSummary, T> select) {
        T known = cache.find(segment, type, count);
        if (known != null) {
            return CompletableFuture.completedStage(known);
        }
        return CompletableFuture.supplyAsync(() -> load(segment, count, select), workers)
                .thenCompose(Function.identity());
    }

    private <T extends Item> CompletionStage<T> load(
            StoredSegment segment, long count, Function<SegmentSummary, T> select) {
        if (segment.generation() > 0) {
            throw new SegmentStateException(
                    segment + " no longer has all of its producers' entries");
        }
        Optional<SegmentSummary> stored =
                replicas.read(segment, 0, () -> descriptions.summary(segment, count));
        if (stored.isPresent()) {
            return CompletableFuture.completedStage(
                    cache.keep(segment, count, select.apply(stored.get()), Reload.CHEAP));
        }
        return afterOtherScans(() -> known(segment, count).orElseGet(() -> scan(segment, count)))
                .thenApply(select);
    }

    /** Runs a scan on a storage worker, once the earlier ones have ended. */
    synchronized <T> CompletionStage<T> afterOtherScans(Supplier<T> scan) {
        CompletionStage<T> scanned = lastScan.thenApplyAsync(ended -> scan.get(), workers);
        lastScan = scanned.handle((result, failure) -> null);
        return scanned;
    }

    private SegmentSummary scan(StoredSegment segment, long count) {
        var scan = new ProducerScan();
        EntryVisitor visitor =
                (offset, timestampMillis, stored) -> {
                    scan.add(stored);
                    return scan.end() < count;
                };
        while (scan.end() < count) {
            long from = scan.end();
            replicas.read(segment, from, () -> log.visitHeaders(segment, from, visitor));
            if (scan.end() == from) {
                throw new SegmentStateException(
                        "expected %d entries in %s, found %d on this node"
                                .formatted(count, segment, from));
            }
        }
        SegmentSummary summary = SegmentSummary.of(scan.table(), segment.number()).orElseThrow();
        keep(segment, count, summary);
        return summary;
    }

    private Optional<SegmentSummary> known(StoredSegment segment, long count) {
        Producers producers = cache.find(segment, Producers.class, count);
        SegmentTransactions transactions = knownTransactions(segment, count);
        return producers == null || transactions == null
                ? Optional.empty()
                : Optional.of(new SegmentSummary(producers.encoded(), transactions));
    }

    private void keep(StoredSegment segment, long count, SegmentSummary summary) {
        Reload reload =
                descriptions.isMissing(segment) || replicas.isDamaged(segment)
                        ? Reload.COSTLY
                        : Reload.CHEAP;
        cache.keep(segment, count, new Producers(summary.producers()), reload);
        cache.keep(segment, count, new Transactions(summary.transactions()), reload);
    }
}
