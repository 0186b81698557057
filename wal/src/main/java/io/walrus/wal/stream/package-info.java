/**
 * One stream of entries: its writer, its chain of files, and reads that take no lock. What an
 * append waits for is described here by an interface; when it is durable is decided by {@code
 * io.walrus.wal.commit}.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.wal.stream;
