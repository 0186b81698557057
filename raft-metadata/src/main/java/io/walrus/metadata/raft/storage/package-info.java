/**
 * What a member has on disk: its identity, the Raft log, term and vote, and snapshots.
 *
 * <p>Everything here blocks. A file that cannot be trusted is refused and never taken for an empty
 * one, and a write that finds the disk full waits until there is space again.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.metadata.raft.storage;
