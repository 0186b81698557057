package io.walrus.metadata;

import java.util.List;

/**
 * Derives the {@linkplain SegmentMetadata#identity() identity} of a segment from its writer.
 *
 * <p>If the metadata ever goes back, it hands out topic ids, segment numbers and generations for a
 * second time. A node's view never goes back while it runs, so one run writes each of them at most
 * once, and the store id and boot that name a run are random. The results are part of the
 * replicated state, so the formulas must never change.
 */
final class Identities {
    /** The identity of whatever began below {@link FeatureLevel#INTEGRITY}. */
    static final long NONE = 0;

    private Identities() {}

    static long ofSegment(ClusterMetadata state, NodeMetadata leader) {
        return ofRuns(state, 0, List.of(leader));
    }

    /** The command does not say which node runs the pass, so all of them count. */
    static long ofPass(ClusterMetadata state) {
        return ofRuns(state, state.version(), state.nodes().values());
    }

    static long ofRestore(ClusterMetadata state, PendingRestore restore) {
        return ofRuns(state, restore.backupId().hashCode(), List.of());
    }

    private static long ofRuns(ClusterMetadata state, long seed, Iterable<NodeMetadata> runs) {
        if (state.featureLevel() < FeatureLevel.INTEGRITY) {
            return NONE;
        }
        long hash = mix(seed);
        for (NodeMetadata run : runs) {
            hash = mix(mix(hash + run.storeId().hashCode()) + run.boot());
        }
        return hash == NONE ? 1 : hash;
    }

    /** The finalizer of SplitMix64. */
    private static long mix(long value) {
        long bits = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
        bits = (bits ^ (bits >>> 27)) * 0x94d049bb133111ebL;
        return bits ^ (bits >>> 31);
    }
}
