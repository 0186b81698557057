package io.walrus.wal.file;

import io.walrus.wal.disk.MappedRegion;
import io.walrus.wal.format.TailHeader;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * A small mapped file with a copy of one write buffer. It is never synced: it protects against the
 * end of the process, not of the machine. Used by one stream file's writer at a time.
 */
final class TailFile {

    private final MappedRegion region;
    private final ByteBuffer bytes;
    private final ByteBuffer view;
    private final CRC32C crc = new CRC32C();

    TailFile(MappedRegion region) {
        this.region = region;
        bytes = region.bytes();
        view = bytes.duplicate();
    }

    /** The size of the largest buffer that it can hold. */
    int bufferBytesMax() {
        return bytes.capacity() - TailHeader.BYTES;
    }

    /** Assigns the tail file to a stream file; false if that has no header. */
    boolean isFor(ByteBuffer file) {
        return TailHeader.writeFile(bytes, file);
    }

    /** Begins a new buffer; the previous one was flushed. */
    void begin(int position, long firstOffset) {
        TailHeader.write(bytes, view, crc, position, firstOffset);
    }

    void add(ByteBuffer tail, int index, int length) {
        bytes.put(TailHeader.BYTES + index, tail, index, length);
    }

    /** Clears the copy; its frames are in the stream file. */
    void clear() {
        TailHeader.clear(bytes);
    }

    void unmap() {
        region.close();
    }
}
