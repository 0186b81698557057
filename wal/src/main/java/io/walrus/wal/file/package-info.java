/**
 * One file of a stream: written and read through a mapping or a channel, its last frames buffered
 * in memory, its frames found by offset. Files are made here.
 *
 * <p>The newest frames of a file are buffered in memory. A system call per entry would cost three
 * times as much as the rest of an append, so up to 32 KiB are written at once. The journal, or a
 * small mapped tail file, protects the buffered frames against {@code kill -9}. A few busy files
 * get 256 KiB, so that fewer appends wait for a flush.
 *
 * <p>Files are filled with zeros before use. A write to a hole in a mapped file cannot report a
 * full disk; the process receives SIGBUS instead. A prefilled file also syncs faster. Fast topics
 * fill 256 KiB at a time, because smaller steps cost up to a quarter of their throughput. Slow
 * topics fill less, so that their syncs write less. The busiest files of a journaled log are filled
 * ahead by a background thread, because first writes to new pages would dominate their tail
 * latency. Without a journal they are not filled at all; see {@link
 * io.walrus.wal.file.BufferedFileIo}.
 *
 * <p>The handle of a mapped file may be closed before the file is synced. The mapping keeps the
 * file open in the kernel, and {@code msync} still reports any failed write-back. Otherwise, 10,000
 * busy topics would need more than 20,000 handles.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.wal.file;
