package io.walrus.node.storage.copy;

import io.walrus.node.storage.engine.SegmentStateException;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.DescriptionWriter;
import io.walrus.node.storage.packed.PackedSegments;
import io.walrus.node.storage.packed.StoredLog;
import java.nio.ByteBuffer;

/** Reads a sealed segment that is not going to be packed, and stores its description beside it. */
public final class DescribeJob implements SegmentJob {

    /** Each step seeks in the file, which may read up to 128 KiB. */
    private static final int STEP_BYTES = 512 << 10;

    /** Counted for each entry, so that tiny entries cannot make a step long. */
    private static final int ENTRY_OVERHEAD_BYTES = 20;

    private final StoredLog log;
    private final PackedSegments packed;
    private final ReplicaStore replicas;
    private final StoredSegment segment;
    private final long count;
    private final DescriptionWriter writer;
    private final SealedProducers.Draft summary;

    private long next;
    private long stepBytes;
    private boolean isRunning = true;

    DescribeJob(
            StoredLog log,
            PackedSegments packed,
            ReplicaStore replicas,
            StoredSegment segment,
            long count) {
        this.log = log;
        this.packed = packed;
        this.replicas = replicas;
        this.segment = segment;
        this.count = count;
        this.writer = packed.descriptions().writer(segment, count);
        this.summary = replicas.producers().draft(segment, count);
    }

    @Override
    public boolean isRunning() {
        return isRunning;
    }

    @Override
    public long step() {
        stepBytes = 0;
        if (next < count) {
            readFrom(next);
        } else {
            writer.finish(logicalBytes(), summary.finish());
            isRunning = false;
        }
        return stepBytes;
    }

    @Override
    public void close() {
        writer.close();
    }

    private void readFrom(long from) {
        replicas.read(segment, from, () -> log.visit(segment, from, this::add));
        if (next == from) {
            throw new SegmentStateException(
                    "expected %d entries in %s, found %d".formatted(count, segment, from));
        }
    }

    private boolean add(long offset, long appendedMillis, ByteBuffer stored) {
        stepBytes += ENTRY_OVERHEAD_BYTES + stored.remaining();
        summary.add(stored);
        writer.add(offset, appendedMillis, stored);
        next = offset + 1;
        return next < count && stepBytes < STEP_BYTES;
    }

    private long logicalBytes() {
        return log.inEitherForm(
                segment,
                () -> packed.storedBytes(segment) + replicas.savings().of(segment),
                blocks -> blocks.size().bytes());
    }
}
