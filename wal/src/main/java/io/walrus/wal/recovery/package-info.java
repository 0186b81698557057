/**
 * What an opening does with the files that the last process left: it replays the journal and the
 * tail files, finds the end of each stream, cuts torn writes and reports damage. Doing it twice
 * changes nothing.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.wal.recovery;
