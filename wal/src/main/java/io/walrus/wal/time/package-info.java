/** Protects timestamps and ages from a wall clock that is wrong for a moment. */
package io.walrus.wal.time;
