package io.walrus.wal.file;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.MappedRegion;
import io.walrus.wal.disk.Shortage;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * A file through a mapping if the {@link MappingLimit} and the system allow one, and else through
 * its channel. The choice is made at the first read and at the first write, and holds until {@link
 * #release}.
 */
final class FallbackFileIo implements UnbufferedFileIo {

    private final MappingLimit limit;
    private final MappedFileIo mapped;
    private final ChannelFileIo channel;

    /**
     * Null until it is chosen. Threads may choose differently, since both ways read the same bytes.
     */
    private volatile UnbufferedFileIo reader;

    /** Null until it is chosen. */
    private volatile UnbufferedFileIo writer;

    FallbackFileIo(Disk disk, FileHandle handle, MappingLimit limit) {
        this.limit = limit;
        this.mapped = new MappedFileIo(disk, handle);
        this.channel = new ChannelFileIo(handle);
    }

    private UnbufferedFileIo choose(Disk.Opening<MappedRegion> mapping) throws IOException {
        if (!limit.allowsAnother()) {
            return channel;
        }
        try {
            mapping.run();
            return mapped;
        } catch (IOException refused) {
            if (Shortage.ofMappings(refused)) {
                limit.refused();
            } else if (!Shortage.ofFiles(refused)) {
                throw refused;
            }
            return channel;
        }
    }

    private UnbufferedFileIo reader() throws IOException {
        UnbufferedFileIo chosen = reader;
        if (chosen == null) {
            chosen = choose(mapped::mapForReading);
            reader = chosen;
        }
        return chosen;
    }

    private UnbufferedFileIo writer() throws IOException {
        if (writer == null) {
            writer = choose(mapped::mapForWriting);
            reader = writer;
        }
        return writer;
    }

    @Override
    public ByteBuffer reserve(int position, int length) throws IOException {
        return writer().reserve(position, length);
    }

    @Override
    public void fill(int from, int to) throws IOException {
        writer().fill(from, to);
    }

    @Override
    public int index(int position) {
        UnbufferedFileIo chosen = writer;
        return chosen == null ? position : chosen.index(position);
    }

    @Override
    public void commit(int position, int length) throws IOException {
        writer().commit(position, length);
    }

    @Override
    public FileView window(StreamFile.Used used) throws IOException {
        return reader().window(used);
    }

    @Override
    public ByteBuffer header() throws IOException {
        return reader().header();
    }

    @Override
    public void clearReadAhead() {
        channel.clearReadAhead();
    }

    /** Without a writable mapping this syncs the whole file through its handle. */
    @Override
    public void force(int usedBytes) throws IOException {
        mapped.force(usedBytes);
    }

    @Override
    public void trim(int usedBytes) throws IOException {
        channel.trim(usedBytes);
    }

    @Override
    public void release() {
        reader = null;
        writer = null;
        mapped.release();
    }

    @Override
    public void close() throws IOException {
        mapped.close();
    }
}
