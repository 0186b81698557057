package io.walrus.wal.commit;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Appends records to the journal's active file, by direct I/O where the disk has it: only a
 * recovery reads them, and the page cache adds a third to the time of a small sync.
 *
 * <p>Direct I/O takes whole blocks. So a write repeats the bytes before it in its first block, as
 * the page cache would, and ends with zeros. One thread at a time.
 */
final class JournalWriter implements Closeable {
    private static final int BLOCK = Disk.BLOCK_BYTES;
    private static final int BUFFER_BYTES = 512 << 10;
    private static final int FIRST_BUFFER_BYTES = 16 << 10;
    private static final byte[] ZEROS = new byte[BLOCK];

    private final Disk disk;
    private DiskFile file;

    /** A second handle of the file; null without direct I/O. */
    private DiskFile direct;

    /** Starts with the block in which the last write ended. */
    private ByteBuffer blocks;

    JournalWriter(Disk disk) {
        this.disk = disk;
    }

    /** Turns to a file that is filled and synced. The first write must start in its first block. */
    void begin(Path path, DiskFile opened, int sizeBytes) throws IOException {
        close();
        file = opened;
        direct = sizeBytes % BLOCK == 0 ? disk.openDirect(path).orElse(null) : null;
        if (direct != null) {
            if (blocks == null) {
                blocks = allocate(FIRST_BUFFER_BYTES);
            }
            direct.read(0, blocks.clear().limit(BLOCK));
        }
    }

    private static ByteBuffer allocate(int bytes) {
        return ByteBuffer.allocateDirect(bytes + BLOCK).alignedSlice(BLOCK).slice(0, bytes);
    }

    /** Writes at the position where the last write ended. */
    void write(int position, ByteBuffer records) throws IOException {
        if (direct == null) {
            file.write(position, records);
            return;
        }
        int at = position;
        while (records.hasRemaining()) {
            at += writeBlocks(at, records);
        }
    }

    /** As {@link #write}, and makes the file durable. */
    void writeAndForce(int position, ByteBuffer records) throws IOException {
        if (direct == null) {
            file.writeAndForce(position, records);
        } else {
            write(position, records);
            file.force();
        }
    }

    /** Writes as many bytes as the buffer holds, and returns their number. */
    private int writeBlocks(int position, ByteBuffer records) throws IOException {
        int before = position % BLOCK;
        int length = Math.min(records.remaining(), BUFFER_BYTES - before);
        int end = before + length;
        if (end > blocks.capacity()) {
            blocks = allocate(BUFFER_BYTES).put(0, blocks.clear(), 0, before);
        }
        int padding = Math.floorMod(-end, BLOCK);
        blocks.clear().put(before, records, records.position(), length).put(end, ZEROS, 0, padding);
        direct.write(position - before, blocks.limit(end + padding));
        if (end > BLOCK) {
            blocks.put(0, blocks, end - end % BLOCK, end % BLOCK);
        }
        records.position(records.position() + length);
        return length;
    }

    /** Closes the second handle only. */
    @Override
    public void close() throws IOException {
        DiskFile closing = direct;
        direct = null;
        if (closing != null) {
            closing.close();
        }
    }
}
