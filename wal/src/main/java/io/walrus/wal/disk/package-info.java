/**
 * The interface to the file system, and the only package that opens files through the JDK.
 *
 * <p>{@link io.walrus.wal.disk.Disk} is the interface; {@link io.walrus.wal.disk.RealDisk} is the
 * machine's own, {@code io.walrus.wal.uring} is another way to it, and tests bring one that
 * forgets, tears, reorders, fills up and fails. The engine calls in, from any thread; calls block
 * for as long as the disk takes. No result is swallowed: what the file system refuses comes out as
 * an {@code IOException}. An interrupt of the calling thread never closes a file. Never: interprets
 * a byte, caches, or retries.
 *
 * <p>An interrupt would close a {@code FileChannel} for every thread, and {@code vertx.close()}
 * interrupts worker threads.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.wal.disk;
