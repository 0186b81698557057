/**
 * Whether the log may still acknowledge anything: what an error of the disk means to the caller,
 * the state that a failed write or sync leaves for good, and the mark that tells the next opening
 * of it.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.wal.health;
