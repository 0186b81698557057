package io.walrus.wal.stream;

import io.walrus.wal.Entry;
import io.walrus.wal.EntryVisitor;
import io.walrus.wal.WalException;
import java.lang.ref.WeakReference;

/**
 * Reads for a cursor. A read that begins where the last one ended goes on with its {@link
 * EntryReader}, and so need not find the file and the frame again. One thread at a time.
 */
public final class SequentialReader {

    private final Stream stream;

    /** Weak, so that idle cursors do not keep their read buffers. */
    private WeakReference<EntryReader> last = new WeakReference<>(null);

    /** The last read did not throw. */
    private boolean isResumable;

    public SequentialReader(Stream stream) {
        this.stream = stream;
    }

    /**
     * The entry at an offset below the visible end.
     *
     * @throws WalException OUT_OF_RANGE before the start; DAMAGED if it cannot be read
     */
    public Entry read(long offset) {
        Entry entry = begin(offset, offset + 1).keep();
        isResumable = true;
        return entry;
    }

    /**
     * Shows the entries of a read that {@link #begin} started.
     *
     * @return the offset after the last one that was visited
     */
    public long visit(EntryReader reader, long endOffset, EntryVisitor visitor) {
        reader.visit(endOffset, visitor);
        reader.remember();
        isResumable = true;
        return reader.nextOffset();
    }

    /**
     * Starts a read of {@code [offset, endOffset)}, which is visible and not empty, and verifies
     * its first entry.
     *
     * @throws WalException as {@link #read}
     */
    public EntryReader begin(long offset, long endOffset) {
        EntryReader reader = isResumable ? last.get() : null;
        isResumable = false;
        return reader != null && reader.resume(offset, endOffset) ? reader : seek(offset);
    }

    private EntryReader seek(long offset) {
        var reader = new EntryReader(stream, offset);
        reader.next();
        reader.remember();
        last = new WeakReference<>(reader);
        return reader;
    }
}
