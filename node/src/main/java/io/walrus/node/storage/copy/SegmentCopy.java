package io.walrus.node.storage.copy;

import io.walrus.node.storage.format.StoredSegment;

/**
 * A segment that is being copied to this node.
 *
 * @param segment which one
 * @param copied how many entries are here
 * @param entries how many it has
 */
public record SegmentCopy(StoredSegment segment, long copied, long entries) {}
