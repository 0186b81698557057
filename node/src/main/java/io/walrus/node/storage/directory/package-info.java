/**
 * A node's data directory as a whole. The folders {@code log/} and {@code metadata/} carry the same
 * stamp, so that a node notices when one of them is missing, is older than the other, or belongs to
 * another store. {@link io.walrus.node.storage.directory.FolderCheck} decides whether the node may
 * start.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.storage.directory;
