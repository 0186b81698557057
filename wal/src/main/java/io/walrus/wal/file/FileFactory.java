package io.walrus.wal.file;

import io.walrus.wal.Backend;
import io.walrus.wal.WalException;
import io.walrus.wal.disk.Closeables;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.format.PreallocationMark;
import io.walrus.wal.health.DiskErrors;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Creates stream files. They are filled with zeros, entirely or at the start, so that no later
 * write into that part finds the disk full. Blocks while the disk works.
 */
public final class FileFactory {

    /** Smaller files are created by the appending thread. */
    public static final int PREPARED_AHEAD_FROM_BYTES = 256 << 10;

    static final int SMALLEST_BYTES = 16 << 10;
    private static final int GROWTH = 4;
    private static final int ZEROS_BYTES = 256 << 10;

    /**
     * A direct buffer, so that writes need no copy. Shared by all logs, because allocating it is a
     * considerable part of opening a small one.
     */
    private static final ByteBuffer ZEROS =
            ByteBuffer.allocateDirect(ZEROS_BYTES).asReadOnlyBuffer();

    private final Disk disk;
    private final Backend backend;
    private final int fileBytes;
    private final FileHandleCache openFiles;

    private final WriteBuffers tails;
    private final MappingLimit mappingLimit;
    private final @Nullable DirectFiles directFiles;
    private final BufferMemory scratch = new BufferMemory(BufferMemory.defaultBytesMax() / 4);

    public FileFactory(
            Disk disk,
            Backend backend,
            long fileBytes,
            FileHandleCache openFiles,
            WriteBuffers tails) {
        this(disk, backend, fileBytes, openFiles, tails, new MappingLimit(disk.mappings()), null);
    }

    private FileFactory(
            Disk disk,
            Backend backend,
            long fileBytes,
            FileHandleCache openFiles,
            WriteBuffers tails,
            MappingLimit mappingLimit,
            @Nullable DirectFiles directFiles) {
        this.disk = disk;
        this.backend = backend;
        this.fileBytes = (int) fileBytes;
        this.openFiles = openFiles;
        this.tails = tails;
        this.mappingLimit = mappingLimit;
        this.directFiles = directFiles;
    }

    /** Returns a factory for shared files. Only a journaled log may write them directly. */
    public FileFactory with(
            WriteBuffers buffers, int sharedFileBytes, @Nullable DirectFiles direct) {
        return new FileFactory(
                disk, backend, sharedFileBytes, openFiles, buffers, mappingLimit, direct);
    }

    public MappingLimit mappingLimit() {
        return mappingLimit;
    }

    /** Lends memory in which to build a large frame, or returns null if too much is in use. */
    public @Nullable ByteBuffer borrowScratch(int bytes) {
        return scratch.acquire(Integer.highestOneBit(bytes - 1) * 2);
    }

    public void returnScratch(ByteBuffer borrowed) {
        scratch.release(borrowed.clear(), () -> true);
    }

    /** Size of the next file; 0 for a stream's first. */
    public int sizeAfter(int sizeBytes) {
        if (sizeBytes == 0) {
            return Math.min(SMALLEST_BYTES, fileBytes);
        }
        long grown = SMALLEST_BYTES;
        while (grown <= sizeBytes) {
            grown *= GROWTH;
        }
        return (int) Math.min(grown, fileBytes);
    }

    /**
     * Creates a file of zeros: a large one on engine threads only. A large one starts with a mark
     * that it is unused, so that recovery need not read it.
     *
     * @param neededBytes filled at least
     * @throws WalException FULL if there is no space for it; then nothing is left of it
     */
    public StreamFile prepare(Path path, long streamId, int seq, int sizeBytes, int neededBytes)
            throws IOException {
        int filledBytes = Math.max(neededBytes, filledAtOnce(sizeBytes));
        DiskFile handle = null;
        try {
            handle = disk.create(path);
            fill(handle, 0, filledBytes);
            if (filledBytes < sizeBytes) {
                handle.truncate(sizeBytes);
            }
            if (sizeBytes >= PREPARED_AHEAD_FROM_BYTES) {
                handle.write(0, PreallocationMark.bytesOf(streamId, seq));
            }
            DirectFiles.Slot slot = directFiles == null ? null : directFiles.acquire(sizeBytes);
            if (slot != null) {
                return openDirect(path, seq, handle, slot);
            }
        } catch (IOException failed) {
            WalException refusal =
                    DiskErrors.of("create a file of %d bytes".formatted(sizeBytes), path, failed);
            remove(path, handle, refusal);
            throw refusal;
        } catch (RuntimeException | Error unexpected) {
            remove(path, handle, unexpected);
            throw unexpected;
        }
        return open(path, seq, sizeBytes, handle, filledBytes);
    }

    /**
     * A large file with a write buffer is filled in steps: its zeros are still in the processor's
     * cache when frames overwrite them, and idle topics waste none.
     */
    private int filledAtOnce(int sizeBytes) {
        return tails.isFor(sizeBytes) && sizeBytes >= PREPARED_AHEAD_FROM_BYTES
                ? StreamFile.SMALL_FILL_BYTES
                : sizeBytes;
    }

    /** An existing file, opened at its first use. */
    public StreamFile found(Path path, int seq, int sizeBytes) {
        return open(path, seq, sizeBytes, null, 0);
    }

    private StreamFile openDirect(Path path, int seq, DiskFile made, DirectFiles.Slot slot)
            throws IOException {
        DiskFile file = disk.openDirect(path).orElse(made);
        FileHandle handle = handleOf(path);
        var bytes = new DirectFileIo(disk, handle, file, slot, ioOf(handle, fileBytes));
        if (file != made) {
            try {
                made.close();
            } catch (IOException failed) {
                Closeables.allAfter(failed, bytes);
                throw failed;
            }
        }
        return new StreamFile(path, seq, fileBytes, fileBytes, bytes);
    }

    FileHandle handleOf(Path path) {
        return new FileHandle(disk, path, null, openFiles);
    }

    private FileIo ioOf(FileHandle handle, int sizeBytes) {
        UnbufferedFileIo file = unbufferedIoOf(handle);
        return backend == Backend.FILE_CHANNEL ? file : tails.over(handle, file, sizeBytes);
    }

    UnbufferedFileIo unbufferedIoOf(FileHandle handle) {
        return switch (backend) {
            case AUTO, MAPPED -> new FallbackFileIo(disk, handle, mappingLimit);
            case FILE_CHANNEL, IO_URING -> new ChannelFileIo(handle);
        };
    }

    private StreamFile open(Path path, int seq, int sizeBytes, DiskFile made, int filledBytes) {
        var handle = new FileHandle(disk, path, made, openFiles);
        FileIo bytes = ioOf(handle, sizeBytes);
        if (made != null) {
            if (sizeBytes >= PREPARED_AHEAD_FROM_BYTES) {
                // It may stay unused for long, and its zeros need no sync.
                handle.allowClosing();
            }
            openFiles.opened(handle);
        }
        return new StreamFile(path, seq, sizeBytes, filledBytes, bytes);
    }

    /** If deletion fails, the next opening deletes the file, because it has no header. */
    private void remove(Path path, DiskFile handle, Throwable refusal) {
        if (handle != null) {
            try {
                handle.close();
                disk.delete(path);
            } catch (IOException alsoRefused) {
                refusal.addSuppressed(alsoRefused);
            }
        }
    }

    /** Writes zeros over a range; any thread. */
    public static void fill(DiskFile file, long from, long to) throws IOException {
        ByteBuffer zeros = ZEROS.duplicate();
        for (long at = from; at < to; at += zeros.capacity()) {
            file.write(at, zeros.clear().limit((int) Math.min(zeros.capacity(), to - at)));
        }
    }
}
