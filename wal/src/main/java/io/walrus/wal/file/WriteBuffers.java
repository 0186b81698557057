package io.walrus.wal.file;

import java.io.IOException;

/**
 * Decides which files have a write buffer, and what protects its frames: the journal under {@code
 * each()}, else a tail file for each busy file that is large enough.
 */
public final class WriteBuffers {

    /** A small file is full before a tail file of its own has paid. */
    private static final int TAIL_FILE_FROM_BYTES = 1 << 20;

    private final BufferMemory memory;
    private final TailFiles tailFiles;
    private final int fileBytesMin;

    private WriteBuffers(BufferMemory memory, TailFiles tailFiles, int fileBytesMin) {
        this.memory = memory;
        this.tailFiles = tailFiles;
        this.fileBytesMin = fileBytesMin;
    }

    /** No write buffers: frames are written to the file at once. */
    public static WriteBuffers none() {
        return new WriteBuffers(new BufferMemory(0), null, Integer.MAX_VALUE);
    }

    /** Write buffers whose frames are also in the journal. */
    public static WriteBuffers journaled(BufferMemory memory) {
        return new WriteBuffers(memory, null, 0);
    }

    /**
     * Write buffers that are mapped from tail files.
     *
     * @param fileBytes how big files of this log get
     */
    public static WriteBuffers withTailFiles(TailFiles tailFiles, long fileBytes) {
        return new WriteBuffers(
                new BufferMemory(0), tailFiles, (int) Math.min(TAIL_FILE_FROM_BYTES, fileBytes));
    }

    /** Whether files of that size have a write buffer. */
    boolean isFor(int fileBytes) {
        return fileBytes >= fileBytesMin;
    }

    /** Adds a write buffer to a file if one of its size has any. */
    FileIo over(FileHandle handle, UnbufferedFileIo file, int fileBytes) {
        if (!isFor(fileBytes)) {
            return file;
        }
        return tailFiles == null
                ? new BufferedFileIo(handle, file, fileBytes, memory)
                : new BufferedFileIo(handle, file, new TailBuffers(tailFiles, file, fileBytes));
    }

    /** Deletes the tail files that hold no frames. No append may follow. */
    public void clear() throws IOException {
        if (tailFiles != null) {
            tailFiles.remove();
        }
    }

    /** Unmaps the tail files. Call this after all stream files are closed. */
    public void close() {
        if (tailFiles != null) {
            tailFiles.close();
        }
    }

    public long bytesOnDisk() {
        return tailFiles == null ? 0 : tailFiles.bytesOnDisk();
    }
}
