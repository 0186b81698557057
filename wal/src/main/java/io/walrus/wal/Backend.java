package io.walrus.wal;

/**
 * The way in which the log reads and writes its topic files. All backends use the same file format,
 * so you can switch between them whenever you open a log.
 *
 * <p>{@code IO_URING} needs Linux 5.9 or newer on x86-64, with {@code /proc} mounted. It also needs
 * {@code io.netty:netty-transport-native-io_uring:linux-x86_64}. The runnable jar includes this
 * library, but an application must add it. Netty 4.2.13 (Vert.x 5.0.12) to 4.2.22 is supported, and
 * all Netty jars must have the same version.
 *
 * <p>If the kernel or a container forbids io_uring, or Netty is incompatible, {@code Wal.open}
 * fails and gives the reason. To check in advance, call {@code Wal.obstacle(Backend.IO_URING)} or
 * run {@code walrus doctor}.
 */
public enum Backend {
    /**
     * Uses preallocated, memory-mapped files. This is the fastest backend, but an unreadable disk
     * sector can terminate the process. Windows cannot truncate or delete a mapped file, so there
     * this backend reads and writes entries like {@link #FILE_CHANNEL}.
     */
    MAPPED,
    /**
     * Uses {@code FileChannel}, and never maps topic files. An unreadable disk sector fails only
     * the read that needs it. An append needs as much free heap as its own size, which matters for
     * batches of many megabytes.
     */
    FILE_CHANNEL,
    /**
     * Uses Linux io_uring, and never maps topic files. An append of more than 32 KiB needs heap as
     * it does with {@link #FILE_CHANNEL}. Your application must include Netty's {@code
     * netty-transport-native-io_uring}, version 4.2.13 to 4.2.22. Call {@link Wal#obstacle} to
     * check whether this backend is available.
     */
    IO_URING,
    /**
     * Selects the fastest backend, which is currently {@link #MAPPED} on every system. This is the
     * default.
     */
    AUTO
}
