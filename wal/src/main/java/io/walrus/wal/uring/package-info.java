/**
 * The disk through Linux's io_uring, with Netty's library for it; the only package of the log
 * engine that needs more than the JDK.
 *
 * <p>{@link io.walrus.wal.uring.UringDisk} is a {@link io.walrus.wal.disk.Disk}. One thread for
 * each log submits the requests of all others, together if they come together, and hands out the
 * results. Names, directories, the lock and mappings are left to the JDK. Nothing here is loaded
 * unless a log asks for this backend.
 *
 * <p>Netty registers a ring with the thread that creates it, so a submission from another thread
 * would reach the wrong ring or none. Handing a request over costs two thread switches. On ext4,
 * io_uring also hands every buffered write and every sync to a kernel thread.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.wal.uring;
