/**
 * One file of a stream: written and read through a mapping or a channel, its last frames buffered
 * in memory, its frames found by offset. Files are made here, filled with zeros, so that no later
 * write finds the disk full.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.wal.file;
