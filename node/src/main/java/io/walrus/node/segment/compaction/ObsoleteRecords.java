package io.walrus.node.segment.compaction;

import io.walrus.metadata.SegmentMetadata;
import io.walrus.node.segment.compaction.MergePlan.Input;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.protocol.RecordFormat;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.function.LongUnaryOperator;

/**
 * Finds the records that a pass removes from some neighbouring segments, and keeps one bit for each
 * record. The rewrite needs only these bits, so it hashes nothing and skips what is obsolete.
 *
 * <p>A record is obsolete if a later dirty record has its key, if it is an expired tombstone, or if
 * it was trimmed. One step of the pass uses this class at a time.
 */
final class ObsoleteRecords {

    /** Stands for a record that is obsolete in any case, or comes after these segments. */
    private static final int NO_BIT = Integer.MAX_VALUE - 1;

    /** The bits of one segment, which take no memory until it is known to have a survivor. */
    private static final class Span {
        final int first;
        final int records;
        BitSet survivors = new BitSet(0);

        /** A segment that was not scanned keeps all its records. */
        boolean isScanned;

        boolean hasTombstones;

        Span(int first, int records) {
            this.first = first;
            this.records = records;
        }
    }

    private final CompactionPlan plan;
    private final List<SegmentMetadata> segments;
    private final Map<Integer, Span> spans = new HashMap<>();
    private final NavigableMap<Integer, Span> spansByFirstBit = new TreeMap<>();
    private long bitBytes;

    /**
     * @param segments neighbours among those of the plan
     */
    ObsoleteRecords(CompactionPlan plan, List<SegmentMetadata> segments) {
        this.plan = plan;
        this.segments = segments;
        int records = 0;
        for (SegmentMetadata segment : segments) {
            var span = new Span(records, Math.toIntExact(segment.records()));
            spans.put(segment.number(), span);
            spansByFirstBit.put(records, span);
            records = Math.addExact(records, span.records);
        }
    }

    /**
     * Scans the dirty segments to map their keys, and then the clean ones to look theirs up. It
     * does so once for each slice of the map.
     *
     * <p>The survivors of the dirty segments get their bits only when the map is emptied. The first
     * slice can therefore use nearly all the memory, however many records there are.
     *
     * @param afterStep runs whenever the map or the bits may have grown
     */
    CompletionStage<Void> mark(
            SegmentScanner scanner, KeyHash hash, KeyMap map, Runnable afterStep) {
        List<SegmentMetadata> dirty =
                plan.segments().stream()
                        .filter(one -> one.number() >= segments.get(0).number())
                        .filter(plan.facts()::isDirty)
                        .toList();
        boolean hasKeys = dirty.stream().anyMatch(one -> one.records() > 0);
        List<SegmentMetadata> clean =
                segments.stream()
                        .filter(one -> !plan.facts().isDirty(one))
                        .filter(
                                one ->
                                        hasKeys
                                                || one.compacted()
                                                        .filter(left -> left.tombstones() > 0)
                                                        .isPresent())
                        .toList();
        long recordsMax = plan.segments().stream().mapToLong(SegmentMetadata::records).sum();
        var keys = new Keys(hash, map, afterStep, recordsMax);
        IntConsumer keepLatest =
                bit -> {
                    keep(spansByFirstBit.floorEntry(bit).getValue(), bit);
                    scanner.giveWay();
                };
        Function<List<SegmentMetadata>, CompletionStage<Void>> scan =
                some -> scanner.forEach(some, one -> scanner.scan(one, keys.of(one)));
        return scanner.repeat(
                () ->
                        scan.apply(dirty)
                                .thenCompose(mapped -> scan.apply(clean))
                                .thenCompose(
                                        marked ->
                                                scanner.onWorker(() -> map.nextSlice(keepLatest))));
    }

    /** Returns what is left of each segment. */
    List<Input> inputs() {
        return segments.stream().map(this::inputOf).toList();
    }

    /**
     * Maps an index in a segment to that of the first survivor from there on, or else to the end.
     */
    LongUnaryOperator nextSurvivorIn(SegmentMetadata segment) {
        Span span = spanOf(segment);
        return index -> {
            int next = span.isScanned ? span.survivors.nextSetBit((int) index) : (int) index;
            return next < 0 ? span.records : next;
        };
    }

    long memoryBytes() {
        return bitBytes;
    }

    private void keep(Span span, int bit) {
        if (bit == NO_BIT) {
            return;
        }
        if (span.survivors.isEmpty()) {
            span.survivors = new BitSet(span.records);
            bitBytes += span.survivors.size() / Byte.SIZE;
        }
        span.survivors.set(bit - span.first);
    }

    /** Only a compacted segment has its tombstones counted, which lets them expire later. */
    private Input inputOf(SegmentMetadata segment) {
        Span span = spanOf(segment);
        int removed = span.isScanned ? span.records - span.survivors.cardinality() : 0;
        return new Input(
                segment,
                segment.records() - removed,
                removed > 0 || (span.hasTombstones && segment.generation() == 0));
    }

    private Span spanOf(SegmentMetadata segment) {
        return spans.getOrDefault(segment.number(), new Span(NO_BIT, 0));
    }

    /** Hashes the keys of a step, and then visits the map in a tight loop that overlaps misses. */
    private final class Keys implements SegmentScanner.Batch {
        private final KeyHash hash;
        private final KeyMap map;
        private final Runnable afterStep;
        private final long startOffset = plan.facts().topic().startOffset();
        private final long[] hashes;
        private final int[] keyBits;
        private int count;

        private Span span = new Span(NO_BIT, 0);
        private long baseOffset;
        private boolean isDirty;

        Keys(KeyHash hash, KeyMap map, Runnable afterStep, long recordsMax) {
            this.hash = hash;
            this.map = map;
            this.afterStep = afterStep;
            this.keyBits = new int[(int) Math.min(recordsMax, SegmentScanner.STEP_ENTRIES_MAX)];
            this.hashes = new long[2 * keyBits.length];
        }

        Keys of(SegmentMetadata segment) {
            // Keys are left over if retention has removed the previous segment during its scan.
            count = 0;
            span = spanOf(segment);
            span.isScanned = !segment.isGivenUp();
            baseOffset = segment.baseOffset().orElseThrow();
            isDirty = plan.facts().isDirty(segment);
            return this;
        }

        @Override
        public void add(long index, long offset, long appendedMillis, ByteBuffer stored) {

            int flags = SegmentScanner.flagsOf(offset, stored);
            boolean isTombstone = SegmentScanner.isTombstone(flags);
            span.hasTombstones |= isTombstone;
            boolean isObsolete =
                    baseOffset + offset < startOffset
                            || (isTombstone && baseOffset + offset < plan.tombstoneOffset());
            int bit = isObsolete || span.first == NO_BIT ? NO_BIT : span.first + (int) index;
            if ((flags & RecordFormat.KEY) == 0) {
                keep(span, bit);
            } else {
                int body = EntryHeader.bodyStart(offset, stored);
                hash.hash(
                        stored,
                        RecordFormat.keyStart(stored, body),
                        RecordFormat.keyEnd(stored, body),
                        hashes,
                        2 * count);
                keyBits[count++] = bit;
            }
        }

        @Override
        public long flush(Runnable afterEntry) {
            for (int at = 0; at < count; at++) {
                if (isDirty) {
                    map.put(hashes[2 * at], hashes[2 * at + 1], keyBits[at]);
                } else if (map.lacks(hashes[2 * at], hashes[2 * at + 1])) {
                    keep(span, keyBits[at]);
                }
                afterEntry.run();
            }
            count = 0;
            afterStep.run();
            return 0;
        }
    }
}
