/**
 * Reads the entries of a topic, on whichever node holds them.
 *
 * <p>Every reader uses {@link io.walrus.node.segment.read.TopicReads}, which finds the segment, and
 * {@link io.walrus.node.segment.read.SegmentReader}, which chooses the replica. A segment may have
 * holes, so each entry carries its offset, and the result of a read says where to continue and why
 * it stopped.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.segment.read;
