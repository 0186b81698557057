/**
 * When an append is durable: the group commit with its journal under {@code each()}, and the
 * flusher that syncs stream files for the other policies, for seals and for checkpoints.
 *
 * <p>Appenders spin or yield before they sleep. Waking a thread takes as long as a fast sync. This
 * raises durable throughput by 45% with ten appenders, and by 35% with a hundred.
 *
 * <p>A group commit waits briefly for the threads that it has just released. Otherwise, ten
 * appenders split into two halves that take turns. The delay is shorter than a sync, and applies
 * only if those threads returned promptly before.
 *
 * <p>The journal uses direct I/O where the file system supports it. A small write and its sync take
 * a quarter less time than through the page cache.
 *
 * <p>Checkpoints are up to four times less frequent when many topics are busy. Every checkpoint
 * syncs each busy file and rewrites its last pages. With 1,000 topics, fewer checkpoints raise
 * throughput by 40%, at the price of a longer replay after a crash.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.wal.commit;
