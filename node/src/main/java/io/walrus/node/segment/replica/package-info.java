/**
 * Replicas of segments: sending entries to them, asking them for the count when a leader is gone,
 * and copying segments that have too few.
 *
 * <p>{@link io.walrus.node.segment.replica.ReplicaSet} sends what a leader writes; {@link
 * io.walrus.node.segment.replica.ReplicaRequests} is the other end. {@link
 * io.walrus.node.segment.replica.SegmentRecovery} finds the count of a segment without its leader,
 * and {@link io.walrus.node.segment.replica.SegmentCopier} copies one. Any thread may call; nothing
 * blocks.
 *
 * <p>The metadata itself fences a former leader. A node that has seen a segment being sealed has
 * that fact on disk, in its Raft log. A restarted node serves requests only after it has seen its
 * own registration, which comes later in that log. A failover therefore has no second file to sync.
 *
 * <p>A replica that has lost entries must not look like a short one. If a replica reports five
 * entries, a recovery concludes that it never helped to acknowledge a sixth. A replica therefore
 * reports its damage, and whether it is unsure of its end. It is unsure while its damaged copy is
 * being replaced, and after it may have lost its newest writes ({@code UnsureReplicas}).
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.segment.replica;
