package io.walrus.cli;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.BackupManifest.Part;
import io.walrus.cli.BackupManifest.Segment;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Gives one partition of a new snapshot its blocks.
 *
 * <p>A block of the previous snapshot is reused only with proof that the cluster has the same
 * entries. Ids, segment numbers and counts prove nothing: a cluster that was started from an old
 * copy of its files uses them again for other entries.
 */
final class PartitionCopy {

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
     */
    boolean copy(Part earlier, BackupProgress progress) throws IOException {
        for (Segment segment : part.segments()) {
            Map<Long, BackupBlock> candidates = earlier.blocksByOffset(segment);
            for (long offset = segment.count() - part.missing(segment);
                    offset < segment.count(); ) {
                BackupBlock candidate = candidates.get(offset);
                Optional<BackupBlock> block =
                        candidate == null ? Optional.empty() : reuse(segment, offset, candidate);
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

    private Optional<BackupBlock> reuse(Segment segment, long offset, BackupBlock candidate)
            throws IOException {
        if (offset + candidate.entries() > segment.count()) {
            return Optional.empty();
        }
        Optional<BackupBlock> stored = stored(candidate);
        if (stored.isEmpty() && repair(segment, offset, candidate)) {
            stored = stored(candidate);
        }
        return stored.filter(
                block -> source.holds(part, segment.number(), offset, block).orElse(false));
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
                isSameHistory |= part.sharedEntries(earlier, segment) > 0;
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
    boolean isStillInCluster() {
        for (Segment segment : part.segments()) {
            for (var block : part.blocksByOffset(segment).entrySet()) {
                if (!source.holds(part, segment.number(), block.getKey(), block.getValue())
                        .orElse(true)) {
                    return false;
                }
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
