package io.walrus.wal.file;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.disk.MappedRegion;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.NoSuchFileException;

/**
 * A file through memory mappings: read-only at first, writable once somebody writes. The monitor is
 * held while the file is mapped or trimmed.
 */
public final class MappedFileIo implements UnbufferedFileIo {

    private final Disk disk;
    private final FileHandle handle;

    /** Read-only, so that what is cut out of it for a reader needs no second buffer. */
    private volatile ByteBuffer readable;

    private volatile MappedRegion writable;

    public MappedFileIo(Disk disk, FileHandle handle) {
        this.disk = disk;
        this.handle = handle;
    }

    @Override
    public ByteBuffer reserve(int position, int length) throws IOException {
        MappedRegion mapped = writable;
        return (mapped == null ? mapForWriting() : mapped).bytes();
    }

    private MappedRegion mapForWriting() throws IOException {
        DiskFile file = handle.acquire();
        try {
            synchronized (this) {
                MappedRegion mapped = file.map(file.size());
                writable = mapped;
                handle.mapped();
                readable = mapped.bytes().asReadOnlyBuffer().order(ByteOrder.LITTLE_ENDIAN);
                return mapped;
            }
        } finally {
            handle.release();
        }
    }

    /** Maps the file first, which a write buffer would not do; see {@link FileHandle#mapped}. */
    @Override
    public void fill(int from, int to) throws IOException {
        reserve(from, to - from);
        handle.fill(from, to);
    }

    @Override
    public int index(int position) {
        return position;
    }

    @Override
    public void commit(int position, int length) {
        handle.wrote();
    }

    @Override
    public boolean keepsReservedBytes() {
        return true;
    }

    @Override
    public FileView window(StreamFile.Used used) throws IOException {
        return new MappedWindow(readable());
    }

    @Override
    public ByteBuffer header() throws IOException {
        return readable();
    }

    /** The whole file, mapped. */
    ByteBuffer readable() throws IOException {
        ByteBuffer mapped = readable;
        return mapped == null ? mapForReading() : mapped;
    }

    private synchronized ByteBuffer mapForReading() throws IOException {
        if (readable == null) {
            if (handle.isClosed()) {
                throw new NoSuchFileException(
                        handle.path().toString(), null, "it was closed or removed");
            }
            try (DiskFile reading = disk.openReadOnly(handle.path())) {
                readable = reading.mapReadOnly(reading.size()).bytes();
            }
        }
        return readable;
    }

    @Override
    public void force(int usedBytes) throws IOException {
        MappedRegion mapped = writable;
        if (mapped == null) {
            handle.force();
        } else {
            handle.force(file -> file.force(mapped, 0, usedBytes));
        }
    }

    @Override
    public void trim(int usedBytes) throws IOException {
        synchronized (this) {
            handle.truncate(usedBytes);
            ByteBuffer mapped = readable;
            if (mapped != null) {
                readable = mapped.slice(0, usedBytes).order(ByteOrder.LITTLE_ENDIAN);
            }
        }
    }

    @Override
    public synchronized void release() {
        readable = null;
        writable = null;
        handle.allowClosing();
    }

    @Override
    public void close() throws IOException {
        writable = null;
        handle.close();
    }

    private static final class MappedWindow extends FileView {

        MappedWindow(ByteBuffer mapped) {
            look(mapped, 0);
        }

        @Override
        boolean read(int position, int length) {
            return false;
        }

        @Override
        ByteBuffer keep(int position, int length) {
            return slice(position, length);
        }
    }
}
