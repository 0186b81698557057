package io.walrus.wal.file;

import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.format.JournalRecord;
import io.walrus.wal.health.DiskErrors;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Writes large frames straight to one file, without filling their range with zeros first. The write
 * itself allocates the space, before the append is acknowledged.
 *
 * <p>A full disk may accept only the start of a frame. That part is erased and synced before the
 * append is refused. Otherwise recovery could take it for damage, or even for a whole frame if the
 * rest consists of zeros.
 */
final class WriteThrough {
    private static final int FRAME_BYTES_MAX = 2 << 20;

    private final FileHandle handle;
    private final UnbufferedFileIo file;
    private final InlineSyncs syncs;

    /** After a refusal the file is filled first, so that retries on a full disk cost no sync. */
    private boolean wasRefused;

    WriteThrough(FileHandle handle, UnbufferedFileIo file, InlineSyncs syncs) {
        this.syncs = syncs;
        this.handle = handle;
        this.file = file;
    }

    /**
     * Linux caches small writes in small pieces, which costs more than filling a large range. A
     * frame of medium size therefore gains only in a journaled log, where it would need a copy for
     * the journal, and each sync would have to protect the pages of the mapping again.
     */
    boolean takes(int frameBytes, boolean isJournaled) {
        boolean gains =
                isJournaled
                        ? frameBytes > BufferSource.USUAL_BYTES_MAX
                        : !JournalRecord.holds(frameBytes);
        return gains && frameBytes <= FRAME_BYTES_MAX && !wasRefused;
    }

    /** See {@link FileIo#writeThrough}. */
    void write(int position, ByteBuffer frame) throws IOException {
        DiskFile to;
        try {
            // An empty fill maps the file, which must precede a write; see FileHandle.mapped.
            file.fill(position, position);
            to = handle.acquire();
        } catch (IOException refused) {
            throw DiskErrors.of("store an append", handle.path(), refused);
        }
        try {
            to.write(position, frame);
        } catch (IOException refused) {
            wasRefused = true;
            syncs.run(() -> erase(to, position, frame.rewind()));
            throw DiskErrors.of("store an append", handle.path(), refused);
        } finally {
            handle.wrote();
            handle.release();
        }
    }

    /** Overwrites only what has reached the file, because the rest has no space on the disk. */
    private static void erase(DiskFile in, int position, ByteBuffer scratch) throws IOException {
        int written = in.read(position, scratch);
        while (written > 0 && scratch.get(written - 1) == 0) {
            written--;
        }
        if (written > 0) {
            FileFactory.fill(in, position, (long) position + written);
            in.force(position, position + written);
        }
    }
}
