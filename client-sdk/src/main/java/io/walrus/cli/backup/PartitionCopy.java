package io.walrus.cli.backup;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.backup.BackupManifest.Part;
import io.walrus.cli.backup.BackupManifest.Segment;
import io.walrus.cli.output.Progress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Gives one partition of a new snapshot its blocks.
 *
 * <p>A block of the previous snapshot is reused only with proof that the cluster has the same
 * entries. Ids, segment numbers and counts prove nothing: a cluster that was started from an old
 * copy of its files uses them again for other entries.
 *
 * <p>The last blocks of a segment are proof of the ones before them. A segment only grows, and the
 * digest covers the append times, so two histories that have diverged do not agree again.
 *
 * <p>Before it reuses the blocks of a segment, a node confirms the SHA-256 of the last four, about
 * 2 MiB. If one differs, or with {@code --repair}, the run compares every block.
 */
final class PartitionCopy {

    /** The number of blocks at the end of a segment that a run has the nodes read again. */
    private static final int COMPARED_BLOCKS = 4;

    private final BackupSource source;
    private final BlockStore store;
    private final Part part;

    PartitionCopy(BackupSource source, BlockStore store, Part part) {
        this.source = source;
        this.store = store;
        this.part = part;
    }

    /**
     * Returns false if the partition or one of its segments no longer exists.
     *
     * @param earlier the partition in the previous snapshot
     * @param comparesAll whether each reused block is compared with the cluster
     */
    boolean copy(Part earlier, boolean comparesAll, Progress progress) throws IOException {
        for (Segment segment : part.segments()) {
            Map<Long, BackupBlock> candidates = earlier.blocksByOffset(segment);
            boolean isProven =
                    !comparesAll && part.missing(segment) > 0 && continues(earlier, segment);
            for (long offset = segment.count() - part.missing(segment);
                    offset < segment.count(); ) {
                BackupBlock candidate = candidates.get(offset);
                Optional<BackupBlock> block =
                        candidate == null
                                ? Optional.empty()
                                : reuse(segment, offset, candidate, isProven);
                if (block.isEmpty()) {
                    block = fetch(segment, offset);
                }
                if (block.isEmpty()) {
                    return false;
                }
                part.blocks()
                        .computeIfAbsent(segment.number(), number -> new ArrayList<>())
                        .add(block.get());
                offset += block.get().entries();
                progress.step(block.get().entries());
            }
        }
        return true;
    }

    /** Returns whether the last blocks prove that the cluster has all of the earlier segment. */
    private boolean continues(Part earlier, Segment segment) {
        List<BackupBlock> blocks = earlier.blocksOf(segment);
        long from = comparedFrom(blocks);
        return from > 0
                && BackupBlock.entriesIn(blocks) <= segment.count()
                && compare(earlier, segment, from).allMatch(holds -> holds.orElse(false));
    }

    /**
     * Returns the offset of the first of a snapshot's blocks that has to be compared. A backup of
     * format 1 may itself be spliced from two histories, so its end proves nothing.
     */
    private static long comparedFrom(List<BackupBlock> blocks) {
        return blocks.size() > COMPARED_BLOCKS && blocks.stream().allMatch(BackupBlock::hasSha256)
                ? BackupBlock.entriesIn(blocks.subList(0, blocks.size() - COMPARED_BLOCKS))
                : 0;
    }

    /** Asks the cluster about one block after another, as the stream is consumed. */
    private Stream<Optional<Boolean>> compare(Part owner, Segment segment, long from) {
        return owner.blocksByOffset(segment).tailMap(from).entrySet().stream()
                .map(
                        block ->
                                source.holds(
                                        part, segment.number(), block.getKey(), block.getValue()));
    }

    private Optional<BackupBlock> reuse(
            Segment segment, long offset, BackupBlock candidate, boolean isProven)
            throws IOException {
        if (offset + candidate.entries() > segment.count()) {
            return Optional.empty();
        }
        Optional<BackupBlock> stored = stored(candidate);
        if (stored.isEmpty() && repair(segment, offset, candidate)) {
            stored = stored(candidate);
        }
        return stored.filter(
                block ->
                        isProven
                                || source.holds(part, segment.number(), offset, block)
                                        .orElse(false));
    }

    /** Returns the block with its SHA-256, which takes a read if it is of format 1. */
    private Optional<BackupBlock> stored(BackupBlock block) throws IOException {
        if (block.hasSha256()) {
            return Optional.of(block).filter(store::has);
        }
        Optional<byte[]> content = store.find(block);
        if (content.isEmpty()) {
            return Optional.empty();
        }
        BackupBlock hashed = block.withSha256Of(content.get());
        store.add(hashed, content.get());
        return Optional.of(hashed);
    }

    private Optional<BackupBlock> fetch(Segment segment, long offset) throws IOException {
        Optional<List<Buffer>> entries =
                source.readSome(part, segment.number(), offset, segment.count() - offset);
        if (entries.isEmpty()) {
            return Optional.empty();
        }
        byte[] content = BackupBlock.encode(entries.get());
        BackupBlock block = BackupBlock.of(content, entries.get().size());
        store.add(block, content);
        return Optional.of(block);
    }

    /**
     * Takes the segments that the cluster has lost from the previous snapshot, if they are proven
     * to be the same. Either the cluster has recorded the same time for the last entry, or it still
     * has later entries of that snapshot, in which case their histories had not yet diverged.
     */
    void fillLostSegments(Part earlier) throws IOException {
        List<Segment> segments = part.segments();
        boolean isSameHistory = false;
        for (int at = segments.size() - 1; at >= 0; at--) {
            Segment segment = segments.get(at);
            if (!segment.isLost()) {
                isSameHistory |= !part.sharedBlocks(earlier, segment).isEmpty();
            } else if (earlier.hasAllOf(segment)) {
                var blocks = new ArrayList<BackupBlock>();
                for (BackupBlock block : earlier.blocksOf(segment)) {
                    stored(block).ifPresent(blocks::add);
                }
                if (BackupBlock.entriesIn(blocks) == segment.count()
                        && (isSameHistory || endsAtSameTime(segment, blocks))) {
                    segment.markPresent();
                    part.blocks().put(segment.number(), blocks);
                }
            }
        }
    }

    private boolean endsAtSameTime(Segment segment, List<BackupBlock> blocks) throws IOException {
        BackupBlock last = blocks.get(blocks.size() - 1);
        Long recorded = segment.json().getLong("newest_millis");
        return store.find(last)
                .map(content -> last.decode(content).get(last.entries() - 1).getLong(0))
                .filter(millis -> millis.equals(recorded))
                .isPresent();
    }

    /** Returns false if the cluster now has other entries in the place of a block. */
    boolean isStillInCluster(Part earlier) {
        for (Segment segment : part.segments()) {
            long from = comparedFrom(earlier.sharedBlocks(part, segment));
            if (!compare(part, segment, from).allMatch(holds -> holds.orElse(true))) {
                return false;
            }
        }
        return true;
    }

    /** Copies the missing and damaged blocks of an earlier snapshot, where the cluster has them. */
    void repair(Part earlier) throws IOException {
        for (Segment segment : part.segments()) {
            for (var block : earlier.blocksByOffset(segment).entrySet()) {
                if (!store.has(block.getValue())
                        && !segment.isLost()
                        && block.getKey() + block.getValue().entries() <= segment.count()) {
                    repair(segment, block.getKey(), block.getValue());
                }
            }
        }
    }

    private boolean repair(Segment segment, long offset, BackupBlock block) throws IOException {
        Optional<byte[]> content =
                source.read(part, segment.number(), offset, block.entries()).filter(block::matches);
        if (content.isPresent()) {
            store.add(block, content.get());
        }
        return content.isPresent();
    }
}
