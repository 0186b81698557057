package io.walrus.metadata;

import java.util.ArrayList;
import java.util.List;

/**
 * How far the compaction of a partition has come.
 *
 * @param generation the latest pass that has begun
 * @param isRunning whether that pass may still publish segments
 * @param cleanedOffset the topic offset below which each key has at most one record
 * @param marks some of the completed passes, oldest first
 * @param isRenumbering whether the running pass is about to change places, so that reads by place
 *     must wait
 * @param identity the {@linkplain SegmentMetadata#identity() identity} of the segments that the
 *     running pass writes, or 0
 */
public record CompactionState(
        long generation,
        boolean isRunning,
        long cleanedOffset,
        List<Mark> marks,
        boolean isRenumbering,
        long identity) {

    /** The state of a partition that was never compacted. */
    public static final CompactionState NONE = new CompactionState(0, false, 0, List.of());

    static final int MARKS_MAX = 16;

    /** Everything below a topic offset had been cleaned by a time, in milliseconds since 1970. */
    public record Mark(long offset, long millis) {}

    public CompactionState {
        marks = List.copyOf(marks);
    }

    /** Creates a state whose pass has no identity. */
    public CompactionState(
            long generation,
            boolean isRunning,
            long cleanedOffset,
            List<Mark> marks,
            boolean isRenumbering) {
        this(generation, isRunning, cleanedOffset, marks, isRenumbering, Identities.NONE);
    }

    /** Creates a state in which places are stable. */
    public CompactionState(
            long generation, boolean isRunning, long cleanedOffset, List<Mark> marks) {
        this(generation, isRunning, cleanedOffset, marks, false);
    }

    CompactionState renumbering() {
        return new CompactionState(generation, isRunning, cleanedOffset, marks, true, identity);
    }

    /**
     * Returns the topic offset below which everything had been cleaned by a time, or 0. A tombstone
     * may be removed if it is below the result for {@code delete.retention.ms} ago.
     */
    public long cleanedOffsetAt(long millis) {
        return marks.stream()
                .filter(mark -> mark.millis() <= millis)
                .mapToLong(Mark::offset)
                .max()
                .orElse(0);
    }

    /** Dropping a mark is always safe, since its tombstones then wait for the next one. */
    CompactionState ended(Mark reached, long tombstoneMillis) {
        if (reached.offset() <= cleanedOffset) {
            return new CompactionState(generation, false, cleanedOffset, marks);
        }
        var kept = new ArrayList<>(marks);
        long millis =
                Math.max(reached.millis(), kept.isEmpty() ? 0 : kept.get(kept.size() - 1).millis());
        kept.add(new Mark(reached.offset(), millis));
        while (kept.size() > 1 && millis - kept.get(1).millis() >= tombstoneMillis) {
            kept.remove(0);
        }
        while (kept.size() > MARKS_MAX) {
            kept.remove(leastNeeded(kept));
        }
        return new CompactionState(generation, false, reached.offset(), kept);
    }

    /** The oldest mark stays, or frequent passes would leave none that is old enough. */
    private static int leastNeeded(List<Mark> marks) {
        int best = 1;
        for (int at = 2; at < marks.size() - 1; at++) {
            if (millisAround(marks, at) < millisAround(marks, best)) {
                best = at;
            }
        }
        return best;
    }

    private static long millisAround(List<Mark> marks, int at) {
        return marks.get(at + 1).millis() - marks.get(at - 1).millis();
    }
}
