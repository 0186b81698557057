/**
 * How topics and segments are named in the log, and how the header of an entry is encoded. Nothing
 * here does I/O.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.storage.format;
