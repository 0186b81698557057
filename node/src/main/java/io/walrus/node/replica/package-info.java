/**
 * Replicas of segments: sending entries to them, asking them for the count when a leader is gone,
 * and copying segments that have too few.
 *
 * <p>{@link io.walrus.node.replica.ReplicaSet} sends what a leader writes; {@link
 * io.walrus.node.replica.ReplicaRequests} is the other end. {@link
 * io.walrus.node.replica.SegmentRecovery} finds the count of a segment without its leader, and
 * {@link io.walrus.node.replica.SegmentCopier} copies one. Any thread may call; nothing blocks.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.replica;
