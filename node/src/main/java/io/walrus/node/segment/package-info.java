/**
 * The life of a segment: it is opened on its leader, sealed when it is full, and followed by the
 * next one, which the next leader opens.
 *
 * <p>{@link io.walrus.node.segment.Rollover} seals one segment and proposes the next. Restarts,
 * changes of the metadata and a planned transfer of leadership all lead to it.
 *
 * <p>Draining is a metadata command. A node that is shutting down must not be assigned a new
 * segment, however stale the assigning node's view is. A flag in a heartbeat cannot guarantee that.
 *
 * <p>A node that cannot write drains itself. Its heartbeats still arrive, so no takeover would
 * start. Exiting would also end its reads, and the deletions that free a full disk.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.segment;
