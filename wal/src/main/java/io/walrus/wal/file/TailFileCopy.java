package io.walrus.wal.file;

import java.io.IOException;
import java.nio.ByteBuffer;

/** Keeps the copy of a write buffer in a tail file, for logs without a journal. */
final class TailFileCopy implements BufferCopy {

    private final TailFiles slots;
    private final UnbufferedFileIo file;
    private TailFile slot;

    /** Not asked for again: the next file of the stream tries anew. */
    private boolean refused;

    TailFileCopy(TailFiles slots, UnbufferedFileIo file) {
        this.slots = slots;
        this.file = file;
    }

    @Override
    public boolean begin(int position, long firstOffset, int bufferBytes) {
        if (slot != null && slot.bufferBytesMax() < bufferBytes) {
            end(true);
        }
        if (slot == null && !refused) {
            slot = slotOrNull(bufferBytes);
            refused = slot == null;
        }
        if (slot != null) {
            slot.begin(position, firstOffset);
        }
        return slot != null;
    }

    /** Without a tail file frames go through the mapping, which reports the error itself. */
    private TailFile slotOrNull(int bufferBytes) {
        try {
            ByteBuffer header = file.header();
            TailFile taken = slots.acquire(bufferBytes);
            if (taken != null && !taken.isFor(header)) {
                slots.release(taken);
                return null;
            }
            return taken;
        } catch (IOException noPlace) {
            return null;
        }
    }

    @Override
    public void add(ByteBuffer tail, int index, int length) {
        slot.add(tail, index, length);
    }

    /** Readers copy from the buffer and check afterwards that it is still the file's. */
    @Override
    public long neededUpTo(FileIo.Ends ends) {
        return 0;
    }

    @Override
    public void end(boolean written) {
        if (slot != null) {
            if (written) {
                slot.clear();
            }
            slots.release(slot);
            slot = null;
        }
    }
}
