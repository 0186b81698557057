/**
 * Removes the records of compacted topics whose keys have later ones.
 *
 * <p>{@link io.walrus.node.segment.compaction.Cleaner} finds the partitions that this node cleans,
 * and {@code CompactionPlan} decides whether a pass is due. A {@code CompactionPass} first marks
 * the {@code ObsoleteRecords}, and then rewrites, replicates and publishes the runs of segments
 * that {@code MergePlan} chooses. It publishes them in ascending order, so a tombstone never
 * disappears before the values that it deletes, wherever the pass is interrupted.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.segment.compaction;
