/**
 * Which streams exist and where their cursors are: the catalogue is a log of small records, the
 * cursors are slots in a mapped file. Both are read in full when a log is opened.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.wal.catalog;
