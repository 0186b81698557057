package io.walrus.wal;

/** How stream files are written and read; the bytes on disk are the same. */
public enum Backend {
    /**
     * Through mapped memory that was prepared ahead: the fastest. A place that the disk cannot read
     * ends the process. On Windows, which cannot truncate or delete a mapped file, entries are read
     * and written as with {@link #FILE_CHANNEL} instead.
     */
    MAPPED,
    /**
     * Through {@code FileChannel} writes: no mappings of files with entries. A place that the disk
     * cannot read is an error of that read. An append needs as much heap as its own size: think of
     * it for batches of many megabytes.
     */
    FILE_CHANNEL,
    /**
     * Through Linux's io_uring: no mappings of files with entries, and {@link #FILE_CHANNEL}'s need
     * of heap for appends of more than 32 KiB. Needs Netty's {@code
     * netty-transport-native-io_uring} beside this library, from Netty 4.2.13 to 4.2.17; {@link
     * Wal#obstacle} reports whether it works here.
     */
    IO_URING,
    /** The one that measurements found fastest, the default: {@link #MAPPED} everywhere so far. */
    AUTO
}
