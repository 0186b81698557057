package io.walrus.node.storage.packed;

import io.walrus.metadata.Compacted;
import io.walrus.metadata.FoldCommand.Output;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.node.storage.format.EntryHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Divides a merged segment into runs of intact and of damaged original segments, each of which
 * becomes a {@linkplain RemoteCopy#isSlice slice} of the same object.
 *
 * <p>A damaged block counts as having every entry and time that it could have had, so neither
 * retention nor a search passes it too early. All offsets are those of the object. Not thread-safe.
 */
final class ObjectDivision {

    /** Limits the size of a proposal. The last run takes the rest, and is then divided again. */
    private static final int RUNS_MAX = 256;

    /** What the blocks show of the offsets {@code [start, end)}. */
    private static final class Run {
        final int number;
        final long start;
        long end;
        long records;
        long damagedOffsets;
        long logicalBytes;
        long storedBytes;
        long oldestMillis = Long.MAX_VALUE;
        long newestMillis;
        long timestampMillisMax = -1;

        Run(int number, long start, long end) {
            this.number = number;
            this.start = start;
            this.end = end;
        }

        boolean isDamaged() {
            return damagedOffsets > 0;
        }

        void addTimes(long oldest, long newest, long timestamp) {
            oldestMillis = Math.min(oldestMillis, oldest);
            newestMillis = Math.max(newestMillis, newest);
            timestampMillisMax = Math.max(timestampMillisMax, timestamp);
        }

        void extendBy(Run next) {
            end = next.end;
            records += next.records;
            damagedOffsets += next.damagedOffsets;
            logicalBytes += next.logicalBytes;
            storedBytes += next.storedBytes;
            addTimes(next.oldestMillis, next.newestMillis, next.timestampMillisMax);
        }
    }

    private final SegmentMetadata row;
    private final RemoteCopy copy;
    private final SegmentSize size;
    private final ObjectLayout layout;

    /** The original segments that have offsets, by their ends. */
    private final NavigableMap<Long, Run> parts = new TreeMap<>();

    ObjectDivision(SegmentMetadata row, ObjectLayout layout) {
        this.row = row;
        this.copy = row.remote().orElseThrow();
        this.size = row.size().orElseThrow();
        this.layout = layout;
        List<Compacted.Part> all = row.parts();
        long base = copy.sliceStart();
        for (int at = 0; at < all.size(); at++) {
            long start = all.get(at).start();
            long end = at + 1 < all.size() ? all.get(at + 1).start() : row.count().orElseThrow();
            if (start < end) {
                int number = start == 0 ? row.number() : all.get(at).number();
                parts.put(base + end, new Run(number, base + start, base + end));
            }
        }
    }

    void addIntact(int block, PackedBlock entries) {
        for (Run part : partsIn(block)) {
            addStoredBytes(part, block);
            entries.visit(
                    entries.indexOf(part.start),
                    (offset, millis, stored) ->
                            offset < part.end && add(part, offset, millis, stored));
        }
    }

    void addDamaged(int block) {
        PackedIndex.Row known = layout.rowOf(block);
        long nextMillis =
                block + 1 < layout.blockCount()
                        ? layout.rowOf(block + 1).appendedMillisMin()
                        : size.newestMillis();
        for (Run part : partsIn(block)) {
            addStoredBytes(part, block);
            part.damagedOffsets += overlap(part, block);
            part.addTimes(
                    known.appendedMillisMin(),
                    Math.max(known.appendedMillisMin(), nextMillis),
                    known.timestampMillisMax());
        }
    }

    /** Returns the runs in order. Call it once, after all blocks of the segment were added. */
    List<Output> finish() {
        var total = new Run(row.number(), 0, 0);
        parts.values().forEach(total::extendBy);
        var outputs = new ArrayList<Output>();
        long millis = size.oldestMillis();
        for (Run run : runs()) {
            if (run.records == 0 && !run.isDamaged()) {
                run.addTimes(millis, millis, -1);
            }
            outputs.add(outputOf(run, total));
            millis = run.newestMillis;
        }
        return outputs;
    }

    private List<Run> runs() {
        var runs = new ArrayList<Run>();
        for (Run part : parts.values()) {
            Run last = runs.isEmpty() ? null : runs.get(runs.size() - 1);
            if (last != null && (last.isDamaged() == part.isDamaged() || runs.size() == RUNS_MAX)) {
                last.extendBy(part);
            } else {
                runs.add(part);
            }
        }
        return runs;
    }

    private Output outputOf(Run run, Run total) {
        long unreadRecords = Math.max(0, row.records() - total.records);
        long unreadBytes = Math.max(0, size.bytes() - total.logicalBytes);
        double shareOfDamage = (double) run.damagedOffsets / Math.max(1, total.damagedOffsets);
        return new Output(
                run.number,
                new SegmentSize(
                        run.end - run.start,
                        run.logicalBytes + (long) (shareOfDamage * unreadBytes),
                        run.oldestMillis,
                        run.newestMillis),
                new RemoteCopy(
                        copy.sliceKey(run.start - copy.sliceStart(), row.count().orElseThrow()),
                        false,
                        run.storedBytes,
                        copy.tailBytes(),
                        run.records + Math.min(run.damagedOffsets, unreadRecords),
                        run.timestampMillisMax,
                        copy.aborted(),
                        run.isDamaged()));
    }

    private boolean add(Run part, long offset, long appendedMillis, ByteBuffer stored) {
        boolean isAborted =
                EntryHeader.isTransactional(stored)
                        && copy.aborted().contains(EntryHeader.transactionOf(offset, stored));
        part.records += isAborted ? 0 : 1;
        part.logicalBytes += PackedIndex.LENGTH_BYTES + stored.remaining();
        part.addTimes(
                appendedMillis, appendedMillis, PackedBlock.timestampOf(stored, appendedMillis));
        return true;
    }

    private void addStoredBytes(Run part, int block) {
        long bytes = layout.positionOf(block + 1) - layout.positionOf(block);
        part.storedBytes +=
                bytes * overlap(part, block) / (layout.endOf(block) - layout.startOf(block));
    }

    private Iterable<Run> partsIn(int block) {
        long lastEnd = parts.ceilingKey(Math.min(layout.endOf(block), parts.lastKey()));
        return parts.subMap(layout.startOf(block), false, lastEnd, true).values();
    }

    private long overlap(Run part, int block) {
        return Math.min(part.end, layout.endOf(block))
                - Math.max(part.start, layout.startOf(block));
    }
}
