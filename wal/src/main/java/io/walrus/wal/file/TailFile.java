package io.walrus.wal.file;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.disk.MappedRegion;
import io.walrus.wal.format.FileHeader;
import io.walrus.wal.format.FrameFormat;
import io.walrus.wal.format.TailHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * A small mapped file that holds one write buffer. It protects against the end of the process, and
 * is synced only if a full disk refuses its frames. Used by one stream file's writer at a time.
 */
final class TailFile {

    private final Path path;
    private final MappedRegion region;
    private final ByteBuffer bytes;
    private final ByteBuffer view;
    private final CRC32C crc = new CRC32C();
    private FileHeader owner;
    private long firstOffset;

    TailFile(Path path, MappedRegion region) {
        this.path = path;
        this.region = region;
        bytes = region.bytes();
        view = bytes.duplicate();
    }

    boolean isEnlarged() {
        return bytes.capacity() > BufferSource.ENLARGED_BYTES;
    }

    /** Assigns the tail file to a stream file; false if that has no header. */
    boolean isFor(ByteBuffer file) {
        owner = FileHeader.read(file, 0);
        return TailHeader.writeFile(bytes, file);
    }

    /** Begins a new buffer; the previous one was flushed. */
    WriteBuffer begin(int position, long offset, int bufferBytes) {
        firstOffset = offset;
        TailHeader.write(bytes, view, crc, position, offset);
        return new WriteBuffer(
                region, bytes.slice(TailHeader.BYTES, bufferBytes).order(bytes.order()), position);
    }

    /**
     * Whether the remaining bytes of the buffer are whole frames, and not those of an earlier use.
     */
    boolean holds(ByteBuffer frames) {
        int from = FrameFormat.padded(frames.position());
        int length = TailHeader.BYTES + FrameFormat.padded(frames.limit()) - from;
        ByteBuffer part = bytes.slice(from, length).order(bytes.order());
        long offset = FrameFormat.firstOffset(part, TailHeader.BYTES);
        return offset >= firstOffset
                && new TailHeader(owner, 0, offset).end(part).position() == length;
    }

    /** Clears the buffer; its frames are in the stream file. */
    void clear() {
        TailHeader.clear(bytes);
    }

    Path path() {
        return path;
    }

    void force(Disk disk) throws IOException {
        try (DiskFile file = disk.awaitingFiles(() -> disk.open(path))) {
            file.force(region, 0, bytes.capacity());
        }
    }

    void unmap() {
        region.close();
    }
}
