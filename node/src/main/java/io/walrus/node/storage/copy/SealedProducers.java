package io.walrus.node.storage.copy;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.storage.engine.SegmentLog;
import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.storage.producer.ProducerHistoryFormat;
import io.walrus.node.storage.producer.ProducerTable;
import io.walrus.node.storage.producer.SegmentTransactions;
import io.walrus.wal.EntryVisitor;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Reports the producers and transactions of the sealed segments on this node, for readers and for
 * the leader of a later segment. The answer comes from the table that the node kept while it stored
 * the segment, as its leader or as a follower. After a restart, the segment is read once.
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

    private record Summary(Buffer producers, SegmentTransactions transactions) {
        long bytes() {
            return producers.length() + transactions.memoryBytes();
        }
    }

    private final SegmentLog log;
    private final ReplicaStore replicas;
    private final Executor workers;
    private final Map<Key, Summary> cached = new LinkedHashMap<>();
    private long cachedBytes;
    private CompletionStage<?> lastScan = CompletableFuture.completedStage(null);

    SealedProducers(SegmentLog log, ReplicaStore replicas, Executor workers) {
        this.log = log;
        this.replicas = replicas;
        this.workers = workers;
    }

    /** Keeps what the writer of a segment knew when it was sealed with that count. */
    public void remember(StoredSegment segment, long count, ProducerTable table) {
        table.history(segment.number())
                .ifPresent(history -> cache(new Key(segment, count), history, table));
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
        return summary(new Key(segment, count)).thenApply(Summary::transactions);
    }

    /** The transactions, or null if the segment has to be read first. */
    public @Nullable SegmentTransactions knownTransactions(StoredSegment segment, long count) {
        Summary known = cached(new Key(segment, count));
        return known == null ? null : known.transactions();
    }

    private synchronized CompletionStage<Summary> summary(Key key) {
        Summary known = cached.get(key);
        if (known != null) {
            return CompletableFuture.completedStage(known);
        }
        CompletionStage<Summary> scanned =
                lastScan.handleAsync((result, failure) -> scan(key), workers);
        lastScan = scanned;
        return scanned;
    }

    private Summary scan(Key key) {
        Summary known = cached(key);
        if (known != null) {
            return known;
        }
        StoredSegment segment = key.segment();
        if (segment.generation() > 0) {
            throw new SegmentStateException(
                    segment + " no longer has all of its producers' entries");
        }
        var scan = new ProducerScan();
        EntryVisitor visitor =
                (offset, timestampMillis, stored) -> {
                    scan.add(stored);
                    return scan.end() < key.count();
                };
        while (scan.end() < key.count()) {
            long from = scan.end();
            replicas.read(segment, from, () -> log.visit(segment, from, visitor));
            if (scan.end() == from) {
                throw new SegmentStateException(
                        "expected %d entries in %s, found %d on this node"
                                .formatted(key.count(), segment, from));
            }
        }
        return cache(key, scan.table().history(segment.number()).orElseThrow(), scan.table());
    }

    private synchronized @Nullable Summary cached(Key key) {
        return cached.get(key);
    }

    private Summary cache(Key key, ProducerHistory history, ProducerTable table) {
        var summary =
                new Summary(
                        Buffer.buffer(ProducerHistoryFormat.encode(history)), table.transactions());
        synchronized (this) {
            if (cached.putIfAbsent(key, summary) == null) {
                cachedBytes += summary.bytes();
            }
            Iterator<Summary> oldest = cached.values().iterator();
            while (cached.size() > CACHED_MAX || cachedBytes > CACHED_BYTES_MAX) {
                cachedBytes -= oldest.next().bytes();
                oldest.remove();
            }
        }
        return summary;
    }
}
