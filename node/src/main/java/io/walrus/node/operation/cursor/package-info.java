/**
 * Keeps the positions of a topic's readers.
 *
 * <p>The shared cursor hands each entry to one reader; the leader of the topic's open segment owns
 * it. Named cursors are positions in the metadata of the cluster, which any node reads and moves. A
 * coordinator stores the commits of the busy ones.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.operation.cursor;
