/**
 * Reads the entries of a segment that this node holds into a sink, and hides markers and aborted
 * records.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.storage.read;
