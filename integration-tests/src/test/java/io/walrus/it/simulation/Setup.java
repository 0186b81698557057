package io.walrus.it.simulation;

import io.walrus.it.simulation.Features.Feature;
import io.walrus.node.segment.compaction.CleanerOptions;
import io.walrus.node.segment.compaction.OldSegments;
import io.walrus.node.storage.packed.PackOptions;
import io.walrus.wal.Backend;
import io.walrus.wal.FsyncPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * What a seed chooses before the run starts.
 *
 * @param risk which faults may destroy data. Each kind stays within what the promises cover
 * @param zones the number of zones over which the nodes are spread; 0 for none
 */
record Setup(
        int nodes,
        FsyncPolicy fsync,
        Backend backend,
        int segmentEntries,
        Risk risk,
        Rebalancing rebalancing,
        int zones,
        Rewriting rewriting) {

    static final int REPLICAS = 3;

    /** Replaces the number of nodes that a seed draws, and spreads them over three zones. */
    private static final int FORCED_NODES = Integer.getInteger("walrus.nodes", 0);

    /**
     * How the nodes compress and compact.
     *
     * @param nodeWithoutZstd the id of a node that lacks the library; 0 for none
     */
    record Rewriting(PackOptions packing, int nodeWithoutZstd, CleanerOptions cleaning) {
        static final Rewriting AS_IN_PRODUCTION =
                new Rewriting(PackOptions.DEFAULTS, 0, CleanerOptions.DEFAULTS);

        /** Scales the limits down to the tiny segments of a run. */
        static Rewriting choose(Timeline time, Features features) {
            int blockBytes = time.oneOf(List.of(100, 400, 4_000));
            // Tiny segments are packed although they grow, but batches must not be inflated.
            double tolerant = features.has(Feature.BATCHES) ? 2 : Double.MAX_VALUE;
            double ratioMax = time.chance(0.8) ? tolerant : PackOptions.DEFAULTS.ratioMax();
            int fewSegmentsBytes = features.has(Feature.BATCHES) ? 64_000 : 2_000;
            return new Rewriting(
                    new PackOptions(1 << 20, blockBytes, 0, ratioMax, true),
                    time.oneOf(List.of(0, 0, 1, 2)),
                    new CleanerOptions(
                            time.oneOf(List.of(8, 1_000)),
                            time.oneOf(List.of(fewSegmentsBytes, 1 << 20)),
                            1 << 20,
                            features.has(Feature.MERGING)
                                    ? new OldSegments(2, 1, 500, 1 << 20)
                                    : OldSegments.DEFAULTS));
        }

        PackOptions packingOf(int nodeId) {
            return new PackOptions(
                    packing.bytesPerSecond(),
                    packing.blockBytes(),
                    packing.segmentBytesMin(),
                    packing.ratioMax(),
                    nodeId != nodeWithoutZstd);
        }

        /** Whether even a segment that does not get smaller is packed. */
        boolean packsAll() {
            return packing.ratioMax() == Double.MAX_VALUE;
        }
    }

    enum Rebalancing {
        OFF,
        DEFAULT,
        /** The operator has set the rate, which raises the feature level to 8. */
        REQUESTED
    }

    enum Risk {
        /** No fault destroys data. */
        NONE,
        /** One machine has all the trouble with its disk, and may lose unsynced writes. */
        ONE_BAD_DISK,
        /** Nodes leave or are removed without force, and join again later. */
        MEMBERSHIP,
        /**
         * Any machines lose power without a sync for each append. {@link LostWrites} records what
         * that takes from all replicas.
         */
        UNSYNCED_POWER_CUTS
    }

    Setup(
            int nodes,
            FsyncPolicy fsync,
            Backend backend,
            int segmentEntries,
            Risk risk,
            Rebalancing rebalancing,
            int zones) {
        this(
                nodes,
                fsync,
                backend,
                segmentEntries,
                risk,
                rebalancing,
                zones,
                Rewriting.AS_IN_PRODUCTION);
    }

    static Setup choose(Timeline time) {
        return choose(time, new Features(Set.of(Feature.MERGING)));
    }

    static Setup choose(Timeline time, Features features) {
        FsyncPolicy fsync =
                time.chance(0.65)
                        ? FsyncPolicy.each()
                        : time.oneOf(
                                List.of(
                                        FsyncPolicy.none(),
                                        FsyncPolicy.every(Duration.ofMillis(200)),
                                        FsyncPolicy.window(Duration.ofMillis(200))));
        Risk risk = time.chance(0.7) ? Risk.ONE_BAD_DISK : Risk.MEMBERSHIP;
        boolean isUnsynced = !(fsync instanceof FsyncPolicy.Each) && time.chance(0.5);
        return new Setup(
                FORCED_NODES > 0 ? FORCED_NODES : time.oneOf(List.of(3, 3, 3, 4, 5, 5)),
                fsync,
                time.oneOf(List.of(Backend.MAPPED, Backend.FILE_CHANNEL)),
                time.oneOf(List.of(10, 25, 60, 1_000)),
                isUnsynced ? Risk.UNSYNCED_POWER_CUTS : risk,
                time.oneOf(
                        List.of(
                                Rebalancing.DEFAULT,
                                Rebalancing.DEFAULT,
                                Rebalancing.DEFAULT,
                                Rebalancing.REQUESTED)),
                FORCED_NODES > 0 ? 3 : time.oneOf(List.of(0, 0, 0, 0, 2, 3)),
                Rewriting.choose(time, features));
    }

    /** Each check asks every other node, which takes most of the time of a large simulation. */
    int monitorMillis() {
        return nodes > 10 ? 3_000 : 1_000;
    }

    boolean syncsEachAppend() {
        return fsync instanceof FsyncPolicy.Each;
    }
}
