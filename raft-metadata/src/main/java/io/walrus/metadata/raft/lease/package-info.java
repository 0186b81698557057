/**
 * Both sides of a node's lease: the metadata leader grants it for each heartbeat, and the node
 * knows until when it may acknowledge writes.
 *
 * <p>The leader gives the open segments of a node whose lease ran out to other nodes. The
 * arithmetic of time is in {@code io.walrus.metadata.lease}.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.metadata.raft.lease;
