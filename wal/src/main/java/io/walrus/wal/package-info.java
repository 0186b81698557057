/**
 * An embedded, crash-safe log with atomic batches, durable cursors and configurable durability.
 *
 * <p>{@link io.walrus.wal.Wal} is the entry point. Configure it with {@link
 * io.walrus.wal.WalOptions}, and choose what a power cut can lose with {@link
 * io.walrus.wal.FsyncPolicy}. The log reports failures as {@link io.walrus.wal.WalException}.
 *
 * <p>You can call a log from any thread. An append writes on the calling thread, and syncs run on
 * the log's own threads. Most methods can block on the disk, so an event loop should append with
 * {@link io.walrus.wal.Wal#tryAppendBatchAsync}.
 */
package io.walrus.wal;
