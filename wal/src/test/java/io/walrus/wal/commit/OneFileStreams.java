package io.walrus.wal.commit;

import io.walrus.wal.LogOnDisk;
import io.walrus.wal.Retention;
import io.walrus.wal.WalObserver;
import io.walrus.wal.WalOptions;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.file.BufferMemory;
import io.walrus.wal.file.BufferedFileIo;
import io.walrus.wal.file.ChannelFileIo;
import io.walrus.wal.file.FileHandle;
import io.walrus.wal.file.FileHandleCache;
import io.walrus.wal.file.FileIo;
import io.walrus.wal.file.MappedFileIo;
import io.walrus.wal.file.ReservedSpace;
import io.walrus.wal.file.StreamFile;
import io.walrus.wal.format.LogLayout;
import io.walrus.wal.stream.DirtyFiles;
import io.walrus.wal.stream.Stream;
import io.walrus.wal.stream.StreamContext;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/** Streams of one small file each that can be written to and synced, with no engine around them. */
final class OneFileStreams {

    private final Disk disk;
    private final FileHandleCache openFiles;
    private final DirtyFiles dirty;

    OneFileStreams(Disk disk, FileHandleCache openFiles, DirtyFiles dirty) {
        this.disk = disk;
        this.openFiles = openFiles;
        this.dirty = dirty;
    }

    Stream create(int id) {
        var stream = new Stream(services(), id, "topic-" + id);
        Path path = stream.chain().dir().resolve(LogLayout.streamFile(1));
        try {
            disk.createDirectories(path.getParent());
            disk.create(path).close();
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
        var bytes = new ChannelFileIo(new FileHandle(disk, path, null, openFiles));
        return withFile(stream, path, bytes);
    }

    /** A stream whose file has a write buffer. */
    Stream createTailed(int id, BufferMemory room) {
        Stream stream = create(id);
        Path path = stream.chain().last().path();
        var handle = new FileHandle(disk, path, null, openFiles);
        return withFile(
                stream,
                path,
                new BufferedFileIo(handle, new MappedFileIo(disk, handle), 64 << 10, room));
    }

    private static Stream withFile(Stream stream, Path path, FileIo bytes) {
        stream.chain().found(new StreamFile[] {new StreamFile(path, 1, 64, 64, bytes)}, 1);
        return stream;
    }

    /** What a stream needs that takes no append of its own. */
    private StreamContext services() {
        return new StreamContext(
                disk,
                LogOnDisk.DIR,
                null,
                new ReservedSpace(disk, WalOptions.in(LogOnDisk.DIR)),
                null,
                null,
                null,
                null,
                null,
                null,
                dirty,
                null,
                null,
                topic -> Retention.FOREVER,
                WalObserver.NONE,
                null);
    }

    /** As an append does: under the stream's lock, and told as dirty. */
    void write(Stream stream) {
        StreamFile file = stream.chain().last();
        stream.locked(
                () -> {
                    try {
                        file.bytes().ensureBuffer(0, Long.BYTES, stream);
                        file.bytes().reserve(0, Long.BYTES);
                        file.bytes().commit(0, Long.BYTES);
                        dirty.written(stream, file);
                    } catch (IOException failed) {
                        throw new UncheckedIOException(failed);
                    }
                });
    }
}
