package io.walrus.node.compaction;

import io.walrus.metadata.SegmentMetadata;
import io.walrus.node.compaction.MergePlan.Input;
import io.walrus.node.storage.EntryHeader;
import io.walrus.protocol.RecordFormat;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.LongConsumer;

/**
 * Finds the records that a pass removes from some neighbouring segments, and keeps one bit for each
 * record. The rewrite needs only these bits, so it hashes nothing and skips what is obsolete.
 *
 * <p>A record is obsolete if a later dirty record has its key, if it is an expired tombstone, or if
 * it was trimmed. One step of the pass uses this class at a time.
 */
final class ObsoleteRecords {

    /** Stands for a record that comes after these segments, and has no bit. */
    private static final int LATER = Integer.MAX_VALUE - 1;

    /** The bits of one segment. */
    private static final class Span {
        final int first;
        boolean hasTombstones;

        Span(int first) {
            this.first = first;
        }
    }

    private final CompactionPlan plan;
    private final List<SegmentMetadata> segments;
    private final Map<Integer, Span> spans = new HashMap<>();
    private final BitSet bits;

    /**
     * @param segments neighbours among those of the plan
     */
    ObsoleteRecords(CompactionPlan plan, List<SegmentMetadata> segments) {
        this.plan = plan;
        this.segments = segments;
        int records = 0;
        for (SegmentMetadata segment : segments) {
            spans.put(segment.number(), new Span(records));
            records = Math.addExact(records, Math.toIntExact(segment.records()));
        }
        this.bits = new BitSet(records);
    }

    /**
     * Scans the dirty segments to map their keys, and then the clean ones to look theirs up. It
     * does so once for each slice of the map.
     *
     * @param mapBytes is told the memory that the map takes
     */
    CompletionStage<Void> mark(
            SegmentScanner scanner, KeyHash hash, KeyMap map, LongConsumer mapBytes) {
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
        var keys = new Keys(hash, map, mapBytes, recordsMax);
        return scanner.repeat(
                () ->
                        scanner.forEach(dirty, one -> scanner.scan(one, keys.of(one)))
                                .thenCompose(
                                        mapped ->
                                                scanner.forEach(
                                                        clean,
                                                        one -> scanner.scan(one, keys.of(one))))
                                .thenApply(marked -> map.nextSlice()));
    }

    /** Returns what is left of each segment. */
    List<Input> inputs() {
        return segments.stream().map(this::inputOf).toList();
    }

    /** Returns the index of a segment's first survivor from an index on, or a later one if none. */
    long nextSurvivor(SegmentMetadata segment, long index) {
        int first = firstBitOf(segment);
        return (long) bits.nextClearBit(first + (int) index) - first;
    }

    int firstBitOf(SegmentMetadata segment) {
        return spanOf(segment).first;
    }

    boolean isObsolete(int bit) {
        return bits.get(bit);
    }

    long memoryBytes() {
        return bits.size() / Byte.SIZE;
    }

    /** Only a compacted segment has its tombstones counted, which lets them expire later. */
    private Input inputOf(SegmentMetadata segment) {
        Span span = spanOf(segment);
        int removed = bits.get(span.first, span.first + (int) segment.records()).cardinality();
        return new Input(
                segment,
                segment.records() - removed,
                removed > 0 || (span.hasTombstones && segment.generation() == 0));
    }

    private Span spanOf(SegmentMetadata segment) {
        return spans.getOrDefault(segment.number(), new Span(LATER));
    }

    /** Hashes the keys of a step, and then visits the map in a tight loop that overlaps misses. */
    private final class Keys implements SegmentScanner.Batch {
        private final KeyHash hash;
        private final KeyMap map;
        private final LongConsumer mapBytes;
        private final long startOffset = plan.facts().topic().startOffset();
        private final long[] hashes;
        private final int[] keyBits;
        private int count;

        private Span span = new Span(LATER);
        private long baseOffset;
        private boolean isDirty;

        Keys(KeyHash hash, KeyMap map, LongConsumer mapBytes, long recordsMax) {
            this.hash = hash;
            this.map = map;
            this.mapBytes = mapBytes;
            this.keyBits = new int[(int) Math.min(recordsMax, SegmentScanner.STEP_ENTRIES_MAX)];
            this.hashes = new long[2 * keyBits.length];
        }

        Keys of(SegmentMetadata segment) {
            span = spanOf(segment);
            baseOffset = segment.baseOffset().orElseThrow();
            isDirty = plan.facts().isDirty(segment);
            return this;
        }

        @Override
        public void add(long index, long offset, long appendedMillis, ByteBuffer stored) {
            int bit = span.first == LATER ? LATER : span.first + (int) index;
            int flags = SegmentScanner.flagsOf(offset, stored);
            boolean isTombstone = SegmentScanner.isTombstone(flags);
            span.hasTombstones |= isTombstone;
            if (baseOffset + offset < startOffset
                    || (isTombstone && baseOffset + offset < plan.tombstoneOffset())) {
                markObsolete(bit);
            }
            if ((flags & RecordFormat.KEY) != 0) {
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
        public long flush() {
            for (int at = 0; at < count; at++) {
                if (isDirty) {
                    markObsolete(map.put(hashes[2 * at], hashes[2 * at + 1], keyBits[at]));
                } else if (map.contains(hashes[2 * at], hashes[2 * at + 1])) {
                    markObsolete(keyBits[at]);
                }
            }
            count = 0;
            mapBytes.accept(map.memoryBytes());
            return 0;
        }

        private void markObsolete(int bit) {
            if (bit != KeyMap.ABSENT && bit != LATER) {
                bits.set(bit);
            }
        }
    }
}
