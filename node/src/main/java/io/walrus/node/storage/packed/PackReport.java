package io.walrus.node.storage.packed;

/**
 * What a node has compressed since it started.
 *
 * @param pendingSegments the segments that are being compressed or wait for their turn
 * @param segments the segments that it has compressed, or replaced by compressed copies
 * @param logicalBytes the disk space that those segments used before
 * @param storedBytes the disk space that they used afterwards
 * @param copiedBytes the compressed bytes that it has copied from other replicas instead
 * @param incompressibleSegments the segments that it has examined and left alone
 * @param failures the attempts that have failed, each of which is repeated
 */
public record PackReport(
        long pendingSegments,
        long segments,
        long logicalBytes,
        long storedBytes,
        long copiedBytes,
        long incompressibleSegments,
        long failures) {}
