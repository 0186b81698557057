package io.walrus.cli.backup;

import io.walrus.cli.backup.BlockReader.Extent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.PriorityQueue;

/**
 * Divides a restore into rounds, each of which needs one window of a {@link BlockReader}.
 *
 * <p>A backup interleaves the blocks of the partitions that it copies at the same time. Reading
 * segment by segment would take a request for each block, so the rounds follow the packs instead,
 * as far as each segment's own order allows. A directory needs only one round.
 */
final class RestoreRounds {

    /** The nodes keep a buffer for each unfinished segment. A backup interleaves half as many. */
    static final int UNFINISHED_MAX = 64;

    /** A segment that is being restored. It has at least one block. */
    interface Target {
        NavigableMap<Long, BackupBlock> blocksByOffset();

        /** The offset at which the nodes want to continue. */
        long offset();

        /** Loads the segment at least up to this offset. */
        void loadUntil(long end) throws IOException;
    }

    private record Step(Target target, long end, BackupBlock block, Extent extent) {
        static final Comparator<Step> ORDER = Comparator.comparing(Step::extent, Extent.ORDER);
    }

    private final BlockStore store;

    /** The next block of each segment, by whether the segment has been started. */
    private final PriorityQueue<Step> waiting = new PriorityQueue<>(Step.ORDER);

    private final PriorityQueue<Step> started = new PriorityQueue<>(Step.ORDER);
    private boolean isDraining;

    RestoreRounds(BlockStore store, List<? extends Target> targets) {
        this.store = store;
        targets.forEach(target -> stepAt(target, 0).ifPresent(waiting::add));
    }

    /**
     * Announces the blocks of the next round, and returns how far it loads each segment. It is
     * empty at the end.
     */
    List<Map.Entry<Target, Long>> next() {
        var ends = new LinkedHashMap<Target, Long>();
        var blocks = new ArrayList<BackupBlock>();
        for (long bytes = 0;
                bytes < store.windowBytes() && !(waiting.isEmpty() && started.isEmpty()); ) {
            Step step = nextStep();
            stepAt(step.target(), step.end()).ifPresent(started::add);
            // In a resumed restore, the nodes may already have the block.
            if (step.end() > step.target().offset()) {
                ends.put(step.target(), step.end());
                blocks.add(step.block());
                bytes += step.extent().bytes();
            }
        }
        store.expect(blocks);
        return List.copyOf(ends.entrySet());
    }

    /**
     * At the limit, all started segments are finished first. Those that continue in a much later
     * pack would otherwise leave room for only one other at a time.
     */
    private Step nextStep() {
        isDraining = started.size() == UNFINISHED_MAX || (isDraining && !started.isEmpty());
        boolean startsAnother =
                started.isEmpty()
                        || (!isDraining
                                && !waiting.isEmpty()
                                && Step.ORDER.compare(waiting.element(), started.element()) < 0);
        return (startsAnother ? waiting : started).remove();
    }

    private Optional<Step> stepAt(Target target, long offset) {
        return Optional.ofNullable(target.blocksByOffset().get(offset))
                .map(
                        block ->
                                new Step(
                                        target,
                                        offset + block.span(),
                                        block,
                                        store.extentOf(block)));
    }
}
