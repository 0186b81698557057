package io.walrus.cli.backup;

import io.walrus.cli.backup.BackupManifest.Part;
import io.walrus.cli.output.CliFailure;
import io.walrus.report.MetricsReport;
import io.walrus.report.MetricsReport.NodeUsage;
import io.walrus.text.ByteSize;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.stream.Stream;

/**
 * Estimates whether a restore fits on the nodes' disks. That includes all history of a tiered
 * topic, because a partition is neither uploaded nor trimmed before the restore has published it.
 *
 * <p>It assumes the best placement of the replicas, so a restore that passes may still fill a disk.
 */
final class RestoreSpace {
    private static final int SAMPLED_BLOCKS_MAX = 32;

    /** The size of one replica of everything, and that of all replicas. */
    private record Need(long replicaBytes, long totalBytes) {
        /** No node holds two replicas of a segment, however large its disk is. */
        boolean fitsInto(Collection<Long> roomBytes) {
            return totalBytes
                    <= roomBytes.stream().mapToLong(room -> Math.min(room, replicaBytes)).sum();
        }
    }

    private final BlockStore store;
    private final List<Part> parts;
    private final int defaultReplicas;

    RestoreSpace(BlockStore store, List<Part> parts, int defaultReplicas) {
        this.store = store;
        this.parts = parts;
        this.defaultReplicas = defaultReplicas;
    }

    /**
     * Fails the command if the partitions cannot fit. A disk of unknown size counts as large
     * enough.
     */
    void check(MetricsReport cluster, boolean isResumed) throws IOException {
        if (cluster.host().diskTotalBytes().orElse(0L) == 0) {
            return;
        }
        List<Long> room =
                cluster.nodeUsage().values().stream().map(node -> roomOn(node, isResumed)).toList();
        if (need(room.size(), 1).fitsInto(room)) {
            return;
        }
        Need need = need(room.size(), sampledRatio());
        if (!need.fitsInto(room)) {
            throw CliFailure.refused(
                    "the restore needs about %s of disk space (%s for one replica), but %s; nothing was changed. Even a tiered topic stays on the disks until the restore ends. Add disk space or nodes, or restore fewer topics at a time with --topic. To try anyway, add --skip-space-check"
                            .formatted(
                                    ByteSize.text(need.totalBytes()),
                                    ByteSize.text(need.replicaBytes()),
                                    describeDisks(cluster)));
        }
    }

    /** Anything that a node stores may be from the earlier run of a resumed restore. */
    private static long roomOn(NodeUsage node, boolean isResumed) {
        long loadedBytes = isResumed ? node.storedBytes().orElse(0L) : 0;
        return node.freeBytes().map(free -> free + loadedBytes).orElse(Long.MAX_VALUE);
    }

    private Need need(int nodes, double ratio) {
        long replicaBytes = 0;
        long totalBytes = 0;
        for (Part part : parts) {
            boolean isCompressed =
                    part.isCompressed()
                            || part.segments().stream()
                                    .anyMatch(segment -> segment.wasCompressed().orElse(false));
            long bytes =
                    blocksOf(part)
                            .mapToLong(
                                    block ->
                                            isCompressed
                                                    ? compressedBytes(block, ratio)
                                                    : block.bytes())
                            .sum();
            replicaBytes += bytes;
            totalBytes +=
                    bytes
                            * Math.min(
                                    nodes, part.replicas() > 0 ? part.replicas() : defaultReplicas);
        }
        return new Need(replicaBytes, totalBytes);
    }

    private long compressedBytes(BackupBlock block, double ratio) {
        return isUncompressed(block)
                ? Math.round(ratio * block.bytes())
                : store.extentOf(block).bytes();
    }

    /**
     * Returns the fraction to which the nodes will shrink the blocks that the backup has not
     * compressed.
     */
    private double sampledRatio() throws IOException {
        List<BackupBlock> blocks =
                parts.stream()
                        .filter(Part::isCompressed)
                        .flatMap(RestoreSpace::blocksOf)
                        .filter(this::isUncompressed)
                        .toList();
        long before = 0;
        long after = 0;
        for (int at = 0; at < blocks.size(); at += 1 + blocks.size() / SAMPLED_BLOCKS_MAX) {
            Optional<byte[]> content = store.find(blocks.get(at));
            if (content.isPresent()) {
                before += content.get().length;
                after += PackFile.compress(content.get()).length;
            }
        }
        return before == 0 ? 1 : (double) after / before;
    }

    private boolean isUncompressed(BackupBlock block) {
        return store.extentOf(block).bytes() == block.bytes();
    }

    private static Stream<BackupBlock> blocksOf(Part part) {
        return part.blocks().values().stream().flatMap(List::stream);
    }

    private static String describeDisks(MetricsReport cluster) {
        var text = new StringJoiner(", ");
        for (var node : cluster.nodeUsage().entrySet()) {
            node.getValue()
                    .freeBytes()
                    .map(ByteSize::text)
                    .ifPresent(
                            free -> text.add("node " + node.getKey() + " has " + free + " free"));
        }
        return text.toString();
    }
}
