/**
 * When an append is durable: the group commit with its journal under {@code each()}, and the
 * flusher that syncs stream files for the other policies, for seals and for checkpoints.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.wal.commit;
