/**
 * What an opening does with the files that the last process left: it replays the journal and the
 * tail files, finds the end of each stream, cuts torn writes and reports damage. Doing it twice
 * changes nothing.
 *
 * <p>Recovery reads only the files that may not be durable. If it finds an incomplete frame that is
 * followed by valid data, it checks two conditions: nothing after that position was ever durable,
 * and the bytes look like a write that never reached the disk. If both hold, the topic ends there
 * and the truncation is reported. Otherwise, recovery reports damage.
 *
 * <p>The last write of a file is always removed if it is not intact. {@link
 * io.walrus.wal.recovery.DamageCheck} decides whether a crash explains that. If none does, recovery
 * first sets the {@link io.walrus.wal.health.LossMark}.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.wal.recovery;
