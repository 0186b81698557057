/**
 * This node's copies of segments and of their shared cursors, which it stores as a follower,
 * fences, seals and measures.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.storage.copy;
