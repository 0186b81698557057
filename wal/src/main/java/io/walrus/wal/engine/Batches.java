package io.walrus.wal.engine;

import io.walrus.wal.WalException;
import io.walrus.wal.WalOptions;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.format.DirectoryFormat;
import io.walrus.wal.format.FrameFormat;
import io.walrus.wal.health.LossMark;
import io.walrus.wal.stream.FrameBody;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;

/**
 * Checks the limits of entries and batches.
 *
 * <p>Earlier releases take a frame of more than {@value FrameFormat#COUNT_MAX} entries for damage,
 * so the log's format is raised before the first one is written. The monitor is held during that.
 */
public final class Batches {

    private static final long BYTES_MAX = 1L << 30;

    private final Disk disk;
    private final WalOptions options;
    private final LossMark loss;
    private volatile boolean takesLarge;

    Batches(Disk disk, WalOptions options, LossMark loss) {
        this.loss = loss;
        this.disk = disk;
        this.options = options;
    }

    /** Refuses an entry that is longer than the options allow. */
    public void requireFits(int payloadBytes) {
        if (payloadBytes > options.entryBytesMax()) {
            throw new WalException(
                    WalException.Kind.ENTRY_TOO_LARGE,
                    "an entry must be at most %d bytes, got %d"
                            .formatted(options.entryBytesMax(), payloadBytes));
        }
    }

    /** Returns a batch with the payloads' current positions and limits, which may change later. */
    public FrameBody.Batch of(List<ByteBuffer> payloads) {
        return of(payloads, 0, FrameFormat.COUNT_MAX);
    }

    /** Returns a batch with a timestamp, which may have more entries. */
    public FrameBody.Batch of(List<ByteBuffer> payloads, Instant appendedAt) {
        return of(payloads, appendedAt.toEpochMilli(), FrameFormat.LARGE_COUNT_MAX);
    }

    @SuppressWarnings("ReferenceEquality") // Comparing the contents would cost more than it saves.
    private FrameBody.Batch of(List<ByteBuffer> payloads, long timestampMillis, int countMax) {
        ByteBuffer[] own = payloads.toArray(new ByteBuffer[0]);
        if (own.length < 1 || own.length > countMax) {
            throw new WalException(
                    WalException.Kind.BATCH_REFUSED,
                    "a batch must have between 1 and %d entries, got %d"
                            .formatted(countMax, own.length));
        }
        long bytes = 0;
        ByteBuffer previous = null;
        for (int n = 0; n < own.length; n++) {
            // A node passes the same placeholder for all but one record of a compressed batch.
            boolean repeats = n > 0 && own[n] == previous;
            previous = own[n];
            own[n] = repeats ? own[n - 1] : previous.duplicate();
            requireFits(own[n].remaining());
            bytes += own[n].remaining();
        }
        if (bytes > BYTES_MAX) {
            throw new WalException(
                    WalException.Kind.BATCH_REFUSED,
                    "a batch must be at most %d bytes, got %d".formatted(BYTES_MAX, bytes));
        }
        return new FrameBody.Batch(Arrays.asList(own), bytes, timestampMillis);
    }

    /** Whether the batch can be written without {@link #prepareFor}. */
    public boolean isPreparedFor(FrameBody.Batch batch) {
        return batch.count() <= FrameFormat.COUNT_MAX || takesLarge;
    }

    /** Raises the log's format if the batch needs that, which blocks. */
    public void prepareFor(FrameBody.Batch batch) {
        if (!isPreparedFor(batch)) {
            raiseFormat(DirectoryFormat.LARGE_BATCHES);
        }
    }

    /** Durably raises the log's format. Every raised format allows large batches. */
    synchronized void raiseFormat(int version) {
        DirectoryLock.raiseFormat(disk, options, version, loss);
        takesLarge = true;
    }
}
