package io.walrus.metadata;

import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * How much of a partition its catalog in the object store is known to list. Another cluster can
 * attach only what is listed, so an upload counts as pending until then. It requires {@link
 * FeatureLevel#RESILIENCE}.
 *
 * @param owner the cluster's name in the store. A new name starts without catalogs
 * @param endOffset the catalog lists every uploaded segment below this topic offset
 */
public record CatalogCheckpoint(String owner, long endOffset) {
    public CatalogCheckpoint {
        Objects.requireNonNull(owner, "owner");
    }

    /** Returns empty until the partition has a catalog under the cluster's current name. */
    public static Optional<CatalogCheckpoint> of(ClusterMetadata view, TopicMetadata partition) {
        return view.tiering()
                .flatMap(
                        tiering ->
                                partition
                                        .catalog()
                                        .filter(known -> known.owner.equals(tiering.owner())));
    }

    /** Returns whether this cluster has uploaded a segment that its catalog may not list yet. */
    public static boolean isUnlisted(
            ClusterMetadata view, TopicMetadata partition, SegmentMetadata segment) {
        return view.featureLevel() >= FeatureLevel.RESILIENCE
                && segment.isUploaded()
                && !segment.remote().orElseThrow().isAttached()
                && segment.endOffset().orElseThrow()
                        > Math.max(partition.startOffset(), endOffsetOf(view, partition));
    }

    /** Advances a partition's checkpoint up to the first upload that has none of these keys. */
    static CatalogCheckpoint advanced(
            ClusterMetadata state, TopicMetadata partition, Set<String> keys) {
        long end =
                partition.segments().stream()
                        .filter(segment -> isUnlisted(state, partition, segment))
                        .takeWhile(segment -> keys.contains(segment.remote().orElseThrow().key()))
                        .mapToLong(segment -> segment.endOffset().orElseThrow())
                        .reduce(endOffsetOf(state, partition), Math::max);
        return new CatalogCheckpoint(state.tiering().orElseThrow().owner(), end);
    }

    /** Excludes a segment that was uploaded again, or later than its successors. */
    CatalogCheckpoint before(SegmentMetadata segment) {
        return new CatalogCheckpoint(
                owner, Math.min(endOffset, segment.baseOffset().orElseThrow()));
    }

    private static long endOffsetOf(ClusterMetadata view, TopicMetadata partition) {
        return of(view, partition).map(CatalogCheckpoint::endOffset).orElse(0L);
    }
}
