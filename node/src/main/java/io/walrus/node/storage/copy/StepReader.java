package io.walrus.node.storage.copy;

import io.walrus.internal.ScratchArrays;
import io.walrus.internal.WholeBatch;
import io.walrus.node.storage.engine.BatchVisitor;
import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.StoredLog;
import io.walrus.wal.EntryVisitor;
import java.nio.ByteBuffer;

/**
 * Reads the entries of a sealed segment for a {@link SegmentJob}, a step at a time. A step ends
 * between two batches if it can, because the rest of a divided batch has to be cached or expanded
 * again.
 */
final class StepReader implements BatchVisitor {

    /** Counted for each entry, so that tiny entries cannot make a step long. */
    private static final int ENTRY_OVERHEAD_BYTES = 20;

    private final StoredLog log;
    private final ReplicaStore replicas;
    private final StoredSegment segment;
    private final long count;
    private final long stepBytes;
    private final EntryVisitor consumer;

    /** Only a running step has arrays, so a job that waits holds no memory. */
    private ScratchArrays scratch = ScratchArrays.NONE;

    private long next;
    private long batchEnd;
    private long entryBytes;
    private long spentBytes;

    /**
     * @param stepBytes the usual size of a step. A large batch may make it twice as long
     * @param consumer returns false to end the step
     */
    StepReader(
            StoredLog log,
            ReplicaStore replicas,
            StoredSegment segment,
            long count,
            long stepBytes,
            EntryVisitor consumer) {
        this.log = log;
        this.replicas = replicas;
        this.segment = segment;
        this.count = count;
        this.stepBytes = stepBytes;
        this.consumer = consumer;
    }

    /** The first offset that the consumer has not seen. */
    long next() {
        return next;
    }

    boolean hasMore() {
        return next < count;
    }

    /** The total length of the entries so far. */
    long entryBytes() {
        return entryBytes;
    }

    /** Reads at least one entry, and returns the length of all that it has read. */
    long step() {
        long from = next;
        long bytesBefore = entryBytes;
        spentBytes = 0;
        scratch = new ScratchArrays((int) (stepBytes / 2));
        try {
            replicas.read(segment, from, () -> log.visit(segment, from, this));
        } finally {
            scratch = ScratchArrays.NONE;
        }
        if (next == from) {
            throw new SegmentStateException(
                    "expected %d entries in %s, found %d".formatted(count, segment, from));
        }
        return entryBytes - bytesBefore;
    }

    @Override
    public Choice visitBatch(
            long offset, long appendedMillis, long[] transactions, WholeBatch batch) {
        batchEnd = offset + batch.count();
        return Choice.EXPAND;
    }

    @Override
    public ScratchArrays scratch() {
        return scratch;
    }

    @Override
    public boolean visit(long offset, long appendedMillis, ByteBuffer stored) {
        next = offset + 1;
        entryBytes += stored.remaining();
        spentBytes += ENTRY_OVERHEAD_BYTES + stored.remaining();
        return consumer.visit(offset, appendedMillis, stored)
                && hasMore()
                && spentBytes < (next < batchEnd ? 2 * stepBytes : stepBytes);
    }
}
