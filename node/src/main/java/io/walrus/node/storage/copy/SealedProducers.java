package io.walrus.node.storage.copy;

import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.PackedSegment;
import io.walrus.node.storage.packed.PackedSegments;
import io.walrus.node.storage.packed.StoredLog;
import io.walrus.node.storage.producer.ProducerHistoryFormat;
import io.walrus.node.storage.producer.ProducerTable;
import io.walrus.node.storage.producer.SegmentSummary;
import io.walrus.node.storage.producer.SegmentTransactions;
import io.walrus.wal.EntryVisitor;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Reports the producers and transactions of the sealed segments on this node, for readers and for
 * the leader of a later segment. The answer comes from the table that the node kept while it stored
 * the segment, as its leader or as a follower. Otherwise it comes from the summary that a packed
 * segment stores, or from a scan.
 *
 * <p>Thread-safe. The lock guards the cache. Segments are read one at a time, so that a node with
 * many topics does not occupy every storage worker.
 */
public final class SealedProducers {

    /** A failover seals a segment of every topic that the failed node led. */
    private static final int CACHED_MAX = 32_768;

    private static final long CACHED_BYTES_MAX = 8 << 20;

    /** A copy may have more entries than the count that the cluster agreed on. */
    private record Key(StoredSegment segment, long count) {}

    private final StoredLog log;
    private final PackedSegments packed;
    private final ReplicaStore replicas;
    private final Executor workers;
    private final Map<Key, SegmentSummary> cached = new LinkedHashMap<>();
    private long cachedBytes;
    private CompletionStage<?> lastScan = CompletableFuture.completedStage(null);

    SealedProducers(StoredLog log, PackedSegments packed, ReplicaStore replicas, Executor workers) {
        this.log = log;
        this.packed = packed;
        this.replicas = replicas;
        this.workers = workers;
    }

    /** Keeps what the writer of a segment knew when it was sealed with that count. */
    public void remember(StoredSegment segment, long count, ProducerTable table) {
        SegmentSummary.of(table, segment.number())
                .ifPresent(summary -> cache(new Key(segment, count), summary));
    }

    /** The summary, if it is in memory. */
    Optional<SegmentSummary> known(StoredSegment segment, long count) {
        return Optional.ofNullable(cached(new Key(segment, count)));
    }

    /** Whether {@link #of} can answer without reading the segment. */
    public boolean isKnown(StoredSegment segment, long count) {
        return cached(new Key(segment, count)) != null;
    }

    /**
     * The producers of a segment's first {@code count} entries, in {@link ProducerHistoryFormat}.
     * Fails if this node cannot read all of them.
     */
    public CompletionStage<byte[]> of(StoredSegment segment, long count) {
        return summary(new Key(segment, count)).thenApply(found -> found.producers().getBytes());
    }

    /** Likewise, the transactions. */
    public CompletionStage<SegmentTransactions> transactionsOf(StoredSegment segment, long count) {
        return summary(new Key(segment, count)).thenApply(SegmentSummary::transactions);
    }

    /** The transactions, or null if the segment has to be read first. */
    public @Nullable SegmentTransactions knownTransactions(StoredSegment segment, long count) {
        SegmentSummary known = cached(new Key(segment, count));
        return known == null ? null : known.transactions();
    }

    private synchronized CompletionStage<SegmentSummary> summary(Key key) {
        SegmentSummary known = cached.get(key);
        if (known != null) {
            return CompletableFuture.completedStage(known);
        }
        CompletionStage<SegmentSummary> scanned =
                lastScan.handleAsync((result, failure) -> load(key), workers);
        lastScan = scanned;
        return scanned;
    }

    private SegmentSummary load(Key key) {
        SegmentSummary known = cached(key);
        if (known != null) {
            return known;
        }
        StoredSegment segment = key.segment();
        if (segment.generation() > 0) {
            throw new SegmentStateException(
                    segment + " no longer has all of its producers' entries");
        }
        PackedSegment blocks = packed.find(segment);
        Optional<SegmentSummary> stored =
                blocks == null || blocks.count() != key.count()
                        ? Optional.empty()
                        : replicas.read(segment, 0, blocks::summary);
        return cache(key, stored.orElseGet(() -> scan(key)));
    }

    private SegmentSummary scan(Key key) {
        StoredSegment segment = key.segment();
        var scan = new ProducerScan();
        EntryVisitor visitor =
                (offset, timestampMillis, stored) -> {
                    scan.add(stored);
                    return scan.end() < key.count();
                };
        while (scan.end() < key.count()) {
            long from = scan.end();
            replicas.read(segment, from, () -> log.visitHeaders(segment, from, visitor));
            if (scan.end() == from) {
                throw new SegmentStateException(
                        "expected %d entries in %s, found %d on this node"
                                .formatted(key.count(), segment, from));
            }
        }
        return SegmentSummary.of(scan.table(), segment.number()).orElseThrow();
    }

    private synchronized @Nullable SegmentSummary cached(Key key) {
        return cached.get(key);
    }

    private synchronized SegmentSummary cache(Key key, SegmentSummary summary) {
        if (cached.putIfAbsent(key, summary) == null) {
            cachedBytes += summary.memoryBytes();
        }
        Iterator<SegmentSummary> oldest = cached.values().iterator();
        while (cached.size() > CACHED_MAX || cachedBytes > CACHED_BYTES_MAX) {
            cachedBytes -= oldest.next().memoryBytes();
            oldest.remove();
        }
        return summary;
    }
}
