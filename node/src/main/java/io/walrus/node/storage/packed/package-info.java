/**
 * Sealed segments in compressed blocks: their format, their indexes, and the cache through which
 * they are read.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.storage.packed;
