/**
 * The life of a segment: it is opened on its leader, sealed when it is full, and followed by the
 * next one, which the next leader opens.
 *
 * <p>{@link io.walrus.node.segment.Rollover} seals one segment and proposes the next. Restarts,
 * changes of the metadata and a planned transfer of leadership all lead to it.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.segment;
