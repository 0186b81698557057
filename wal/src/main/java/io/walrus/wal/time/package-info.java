/**
 * Protects timestamps and ages from a wall clock that is wrong for a moment.
 *
 * <p>{@link io.walrus.wal.time.SteadyClock} compares the wall clock with the monotonic one. The log
 * engine and the nodes both use it for retention.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.wal.time;
