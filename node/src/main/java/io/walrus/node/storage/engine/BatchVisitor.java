package io.walrus.node.storage.engine;

import io.walrus.internal.ScratchArrays;
import io.walrus.internal.WholeBatch;
import io.walrus.wal.EntryVisitor;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** A visitor of a {@link SegmentLog} that is offered each batch before it is expanded. */
public interface BatchVisitor extends EntryVisitor {
    /** What a reader does with a batch. */
    enum Choice {
        /** The read continues after the batch. */
        TAKE,

        /** The reader gets the entries one by one. */
        EXPAND,

        /** The read ends before the batch. */
        STOP
    }

    /**
     * Offers a batch if the visit has reached its first entry.
     *
     * @param offset the offset of that entry in the stored segment
     * @param transactions the numbers of all transactions that have records in it
     * @param batch valid only during the call. It contains no markers
     */
    Choice visitBatch(long offset, long appendedMillis, long[] transactions, WholeBatch batch);

    /**
     * Returns a buffer of this length into which the log reads the data of the next batch, or null.
     * The batch is then offered with that buffer as its data, unless it is damaged.
     *
     * @param head the batch without its data. It is not verified yet
     */
    default @Nullable ByteBuffer spaceFor(WholeBatch head, int dataBytes) {
        return null;
    }

    /** Whether the visit continues after a batch was taken. Asking saves reading the next one. */
    default boolean wantsMore() {
        return true;
    }

    /** Whether this thread may decompress a batch. Otherwise the visit ends before it. */
    default boolean mayExpand(WholeBatch batch) {
        return true;
    }

    /** Where a batch is expanded. A reader that keeps no entry may reuse the arrays. */
    default ScratchArrays scratch() {
        return ScratchArrays.NONE;
    }

    /** Whether the reader wants one entry, and will not return for its neighbours. */
    default boolean isLookup() {
        return false;
    }
}
