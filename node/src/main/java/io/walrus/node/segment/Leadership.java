package io.walrus.node.segment;

import io.walrus.node.storage.format.StoredSegment;

/**
 * One period in which a node leads a segment. An unused segment changes its leader without being
 * sealed, so the segment alone does not identify that period.
 */
record Leadership(StoredSegment segment, long epoch) {}
