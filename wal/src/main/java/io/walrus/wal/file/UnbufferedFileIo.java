package io.walrus.wal.file;

import java.io.IOException;
import java.nio.ByteBuffer;

/** A file that a write buffer may lie over: {@link BufferedFileIo} flushes into it. */
interface UnbufferedFileIo extends FileIo {

    /** Starts with the file's header. */
    ByteBuffer header() throws IOException;

    /**
     * As {@link #force}; what was written as zeros behind the used bytes may stay in memory. For a
     * file that the buffer was flushed to.
     */
    default void forceRange(int usedBytes) throws IOException {
        force(usedBytes);
    }
}
