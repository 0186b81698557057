package io.walrus.node.storage.copy;

import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.PackedProof;
import io.walrus.node.storage.packed.StoredLog;
import java.nio.ByteBuffer;

/** Hashes this node's copy of a sealed segment, to compare it with a {@link PackedProof}. */
public final class HashJob implements SegmentJob {

    private final StepReader reader;
    private long sum;

    HashJob(
            StoredLog log,
            ReplicaStore replicas,
            StoredSegment segment,
            long count,
            long stepBytes) {
        this.reader = new StepReader(log, replicas, segment, count, stepBytes, this::add);
    }

    /** The sum of the hashes of the entries that it has read. */
    public long sum() {
        return sum;
    }

    @Override
    public boolean isRunning() {
        return reader.hasMore();
    }

    @Override
    public long step() {
        return reader.step();
    }

    @Override
    public void close() {}

    private boolean add(long offset, long appendedMillis, ByteBuffer stored) {
        sum += PackedProof.hashOf(offset, appendedMillis, stored);
        return true;
    }
}
