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
 *
 * <p>To keep important topics writable, set {@code WalOptions.reserve(bytes, prefix)}. It reserves
 * disk space for cursors and for topics whose names start with the prefix. These keep working on a
 * full disk until the reserve runs out. Other topics get no new space until the reserve has been
 * refilled. Creating empty topics may use up to half of it.
 *
 * <p>A file that was written before you set a size or entry limit stays until newer files reach
 * that limit. If the disk has no room for them, call {@code truncateBefore} with the topic's end
 * offset, which also deletes the last file.
 *
 * <p>Under retention, the log starts a new file once the current one exceeds 4 MiB and holds a
 * quarter of the limit.
 *
 * <h2>Resources</h2>
 *
 * <ul>
 *   <li>Write buffers: 32 KiB per busy file, or up to 256 KiB for the first few. They take at most
 *       a sixteenth of the heap or 64 MiB, whichever is less, and are kept for reuse. Under {@code
 *       each()}, shared files may use as much again.
 *   <li>Heap for a read: The entries that it returns. {@code visit} needs one entry, or up to 256
 *       KiB.
 *   <li>Threads: About ten under load, regardless of the number of topics. An idle log keeps one,
 *       or two under {@code each()}, and they wake only to apply retention.
 * </ul>
 *
 * <p>Under {@code each()}, up to 16 appending threads spin while they wait for a fast sync, and the
 * syncing thread spins for up to 150 µs between appends. They stop spinning while the processors
 * are contended. If CPU time matters more than latency, set {@code spin(Duration.ZERO)}.
 */
package io.walrus.wal;
