package io.walrus.node.storage.copy;

import static io.walrus.node.storage.format.SegmentStreams.streamOf;

import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.packed.PackOptions;
import io.walrus.node.storage.packed.PackedSegments;
import io.walrus.node.storage.packed.PackedWriter;
import io.walrus.node.storage.packed.StoredLog;
import io.walrus.node.task.Reservation;
import io.walrus.wal.Wal;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites this node's copy of a sealed segment into the packed form, a few blocks per step.
 * Readers use the original until the last step has made the packed form durable.
 */
public final class PackJob implements SegmentJob {

    /** The job gives up early if this many blocks have not shrunk enough. */
    private static final int SAMPLE_BLOCKS = 64;

    /** A block exists as it was read, as sections, compressed, and decompressed again. */
    private static final int BLOCK_COPIES = 5;

    /** How far the job has come. */
    public enum State {
        RUNNING,
        PACKED,
        /** The segment does not compress, or has an entry that is too large for the memory. */
        LEFT_ALONE,
        /** Other work holds the memory that an entry needs, so a later job must start again. */
        POSTPONED
    }

    private final Wal wal;
    private final StepReader reader;
    private final PackedSegments packed;
    private final ReplicaStore replicas;
    private final PackOptions options;
    private final StoredSegment segment;
    private final long count;
    private final Reservation memory;

    private @Nullable PackedWriter writer;
    private State state = State.RUNNING;
    private boolean mayExceedBudget = true;
    private boolean isShared;
    private volatile boolean isCompressible;
    private long logicalBytes;

    /** The disk space of the original, which is less if its producers have compressed it. */
    private long occupiedBytes;

    /** Null unless the format has a place for the summary. */
    private SealedProducers.@Nullable Draft summary;

    public PackJob(
            Wal wal,
            PackedSegments packed,
            ReplicaStore replicas,
            PackOptions options,
            StoredSegment segment,
            long count,
            Reservation memory) {
        this.wal = wal;
        this.reader =
                new StepReader(
                        new StoredLog(wal, packed),
                        replicas,
                        segment,
                        count,
                        options.stepBytes(),
                        this::add);
        this.packed = packed;
        this.replicas = replicas;
        this.options = options;
        this.segment = segment;
        this.count = count;
        this.memory = memory;
    }

    /** Only one job at a time may take memory that others hold. Call this before the first step. */
    public PackJob mayExceedBudget(boolean isAllowed) {
        mayExceedBudget = isAllowed;
        return this;
    }

    /** Lets other replicas copy the blocks. Call this before the first step. */
    public PackJob share(boolean isWanted) {
        isShared = isWanted;
        return this;
    }

    /** Whether the first blocks have shrunk enough to continue. Any thread may ask. */
    public boolean isCompressible() {
        return isCompressible;
    }

    public State state() {
        return state;
    }

    /** The uncompressed size of the original, once the job has started. */
    public long logicalBytes() {
        return logicalBytes;
    }

    @Override
    public boolean isRunning() {
        return state == State.RUNNING;
    }

    @Override
    public long step() {
        if (writer == null) {
            begin();
            return 0;
        }
        if (!reader.hasMore()) {
            finish(writer);
            return 0;
        }
        long readBytes = reader.step();
        checkSample(writer);
        return readBytes;
    }

    @Override
    public void close() {
        if (writer != null) {
            writer.abort();
        }
    }

    private void begin() {
        if (packed.isPacked(segment)) {
            // An earlier deletion of the original has failed.
            packed.deleteOriginal(segment);
            state = State.PACKED;
        } else if (packed.isLeftAlone(segment)) {
            state = State.LEFT_ALONE;
        } else {
            occupiedBytes = wal.usedBytes(streamOf(segment));
            logicalBytes = occupiedBytes + replicas.savings().of(segment);
            memory.resize((long) BLOCK_COPIES * options.blockBytes());
            writer = packed.writer(segment, count);
            // This job keeps the original instead if ordinary blocks take more room.
            writer.beginInput(1);
            writer.reuseArrays();
            if (isShared) {
                writer.prove();
            }
            summary = writer.storesSummary() ? replicas.producers().draft(segment, count) : null;
        }
    }

    private void checkSample(PackedWriter out) {
        // The original also has frame headers, and its entries may differ in size.
        double readBytes =
                Math.max(
                        (double) reader.entryBytes(),
                        (double) logicalBytes * reader.next() / count);
        if (state == State.RUNNING && !isCompressible && out.blockCount() >= SAMPLE_BLOCKS) {
            isCompressible = hasShrunk(out, readBytes);
            if (!isCompressible) {
                markIncompressible();
            }
        }
    }

    private boolean add(long offset, long millis, ByteBuffer stored) {
        long needed = (long) BLOCK_COPIES * stored.remaining();
        if (stored.remaining() > options.blockBytes() && needed > memory.bytes()) {
            if (needed > memory.budget().limitBytes()) {
                leaveAlone();
                return false;
            }
            if (!mayExceedBudget && !memory.tryAdd(needed - memory.bytes())) {
                state = State.POSTPONED;
                return false;
            }
            memory.resize(needed);
        }
        if (summary != null) {
            summary.add(stored);
        }
        PackedWriter out = Objects.requireNonNull(writer);
        out.add(offset, millis, stored);
        return isCompressible || out.blockCount() < SAMPLE_BLOCKS;
    }

    private void finish(PackedWriter out) {
        out.writeBlock();
        if (hasShrunk(out, (double) logicalBytes)) {
            out.describeOriginal(
                    logicalBytes, summary == null ? Optional.empty() : summary.finish());
            out.finish();
            state = State.PACKED;
        } else {
            markIncompressible();
        }
    }

    /** Compressed batches are replaced by anything smaller, because blocks also have indexes. */
    private boolean hasShrunk(PackedWriter out, double readBytes) {
        double occupiedShare =
                Math.max(1, options.ratioMax()) * ((double) occupiedBytes / logicalBytes);
        return out.storedBytes() <= Math.min(options.ratioMax(), occupiedShare) * readBytes;
    }

    private void markIncompressible() {
        packed.markIncompressible(segment);
        state = State.LEFT_ALONE;
    }

    private void leaveAlone() {
        packed.leaveAlone(segment);
        state = State.LEFT_ALONE;
    }
}
