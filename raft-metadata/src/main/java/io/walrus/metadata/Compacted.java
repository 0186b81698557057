package io.walrus.metadata;

import java.util.ArrayList;
import java.util.List;

/**
 * What compaction has left of one segment, or of several neighbours that it has merged.
 *
 * <p>An entry keeps its topic offset and its place. The stored offsets count from the base of the
 * merged segment, and the entry at a stored offset has the place {@code (part.number, offset -
 * part.start)}.
 *
 * @param generation the pass that wrote the segment, above 0. All replicas hold the same one
 * @param records the number of remaining entries, including the tombstones
 * @param tombstones the number of remaining records without a value; only an upper bound after a
 *     {@link FoldCommand}
 * @param parts the original segments that still have places, in order; the first starts at 0
 * @param isMergeOnly whether the segments were merged without compaction, so that every committed
 *     record that was not trimmed and every part remains. It requires {@link
 *     FeatureLevel#SAFEGUARDS}
 */
public record Compacted(
        long generation, long records, long tombstones, List<Part> parts, boolean isMergeOnly) {

    /** A part does not grow beyond this many offsets, because groups store them in few bits. */
    static final long PART_OFFSETS_MAX = Integer.MAX_VALUE;

    /**
     * Where an original segment begins.
     *
     * @param number the segment number in the places of its entries
     * @param start the stored offset of the place {@code (number, 0)}
     */
    public record Part(int number, long start) {}

    /** Finds out which offsets of a compacted segment still have entries. */
    @FunctionalInterface
    public interface Survivors {
        /** Returns whether an entry remains at a stored offset in {@code [start, end)}. */
        boolean isAnyIn(long start, long end);
    }

    public Compacted {
        parts = isMergeOnly ? ConsecutiveParts.copyOf(parts) : List.copyOf(parts);
        if (generation < 1 || tombstones < 0 || records < tombstones || !isAscending(parts)) {
            throw new IllegalArgumentException(
                    "a compacted segment must have a generation >= 1, no more tombstones than records, and ascending parts from offset 0, got generation %d, %d tombstones, %d records and %s"
                            .formatted(generation, tombstones, records, parts));
        }
    }

    /** Describes a segment from which compaction may have removed records. */
    public Compacted(long generation, long records, long tombstones, List<Part> parts) {
        this(generation, records, tombstones, parts, false);
    }

    /**
     * Returns the parts of the segment that results from merging neighbours. A part without
     * survivors is dropped, unless it is the first.
     */
    public static List<Part> partsOf(List<SegmentMetadata> inputs, Survivors survivors) {
        List<Part> all = allPartsOf(inputs);
        long count = inputs.stream().mapToLong(input -> input.count().orElseThrow()).sum();
        var kept = new ArrayList<>(all.subList(0, 1));
        for (int at = 1; at < all.size(); at++) {
            long end = at + 1 < all.size() ? all.get(at + 1).start() : count;
            if (survivors.isAnyIn(all.get(at).start(), end)
                    || end - kept.get(kept.size() - 1).start() > PART_OFFSETS_MAX) {
                kept.add(all.get(at));
            }
        }
        return kept;
    }

    static List<Part> allPartsOf(List<SegmentMetadata> inputs) {
        var all = new ArrayList<Part>();
        long base = 0;
        for (SegmentMetadata input : inputs) {
            for (Part part : input.parts()) {
                all.add(new Part(part.number(), base + part.start()));
            }
            base += input.count().orElseThrow();
        }
        return all;
    }

    Compacted withParts(List<Part> next) {
        return new Compacted(generation, records, tombstones, next);
    }

    private static boolean isAscending(List<Part> parts) {
        for (int at = 1; at < parts.size(); at++) {
            if (parts.get(at).number() <= parts.get(at - 1).number()
                    || parts.get(at).start() < parts.get(at - 1).start()) {
                return false;
            }
        }
        return !parts.isEmpty() && parts.get(0).start() == 0;
    }
}
