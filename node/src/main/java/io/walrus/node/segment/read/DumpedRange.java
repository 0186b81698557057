package io.walrus.node.segment.read;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.read.ColdReadException;
import io.walrus.node.storage.read.CopyReads;
import io.walrus.node.storage.read.RecordSink;
import io.walrus.node.task.Requester;
import io.walrus.protocol.DumpedHoles;
import io.walrus.protocol.ErrorCode;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Reads a range of one copy of a segment as a backup stores it: each entry with its append time and
 * header, and each run of holes as one {@linkplain DumpedHoles marker}. Only a compacted segment
 * may have holes. One read runs at a time.
 */
final class DumpedRange implements RecordSink {

    private final CopyReads reads;
    private final StoredSegment segment;
    private final long end;
    private final int bytesMax;
    private final Consumer<Buffer> out;

    private long next;
    private long entries;
    private long bytes;

    /**
     * @param bytesMax the limit of each {@link #readSome}
     */
    DumpedRange(
            CopyReads reads,
            StoredSegment segment,
            long from,
            long end,
            int bytesMax,
            Consumer<Buffer> out) {
        this.reads = reads;
        this.segment = segment;
        this.next = from;
        this.end = end;
        this.bytesMax = bytesMax;
        this.out = out;
    }

    /** The offset after everything that was passed on. */
    long next() {
        return next;
    }

    /** Reads to the end of the range, or until it has found more than this many entries. */
    CompletionStage<Void> readAll(long entriesMax, Requester requester) {
        return next == end || entries > entriesMax
                ? CompletableFuture.completedStage(null)
                : ColdReadException.retrying(requester, this::readSome)
                        .thenCompose(some -> readAll(entriesMax, requester));
    }

    /** Passes on at least one entry, or the hole that ends the range. */
    CompletionStage<Void> readSome() {
        bytes = 0;
        return readFrom(next);
    }

    private CompletionStage<Void> readFrom(long from) {
        return reads.read(segment, from, this)
                .thenCompose(result -> proceed(from, result.next().offset()));
    }

    /** The offsets from {@link #next} to the one that the read has reached are holes. */
    private CompletionStage<Void> proceed(long from, long reached) {
        if (reached >= end && segment.generation() > 0) {
            passHoleTo(end);
        } else if (bytes == 0) {
            if (reached <= from) {
                throw Reason.PEER_UNAVAILABLE.refusal(
                        "entry %d of %s is not on this replica; try again"
                                .formatted(from, segment));
            } else if (segment.generation() == 0) {
                throw new RefusedException(
                        ErrorCode.UNSUPPORTED,
                        "expected an entry at offset %d of %s, found a hole; only compacted segments can be backed up with holes, but 'walrus topic export' reads it"
                                .formatted(from, segment));
            }
            return readFrom(reached);
        }
        return CompletableFuture.completedStage(null);
    }

    @Override
    public boolean offer(long offset, long appendedMillis, ByteBuffer stored) {
        int length = Long.BYTES + stored.remaining();
        if (offset >= end
                || (offset > next && segment.generation() == 0)
                || (bytes > 0 && bytes + length > bytesMax)) {
            return false;
        }
        passHoleTo(offset);
        out.accept(
                Buffer.buffer(length)
                        .appendLong(appendedMillis)
                        .setBytes(Long.BYTES, stored.slice()));
        next++;
        entries++;
        bytes += Integer.BYTES + length;
        return true;
    }

    @Override
    public int bytesWanted() {
        return bytesMax;
    }

    private void passHoleTo(long offset) {
        if (offset > next) {
            out.accept(DumpedHoles.of(offset - next));
            next = offset;
            bytes += Integer.BYTES + Long.BYTES;
        }
    }

    @Override
    public Isolation isolation() {
        return Isolation.STORED;
    }
}
