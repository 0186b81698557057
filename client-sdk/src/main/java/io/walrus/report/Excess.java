package io.walrus.report;

/**
 * What a retention rule would remove, and what it would keep. This is the reply to {@code EXCESS}.
 *
 * @param firstSegment the oldest segment that would remain, in the first partition
 * @param hasOwnRule whether the topic has a rule of its own now, instead of the cluster's
 */
public record Excess(
        long segments,
        long entries,
        long bytes,
        long keptEntries,
        long keptBytes,
        int firstSegment,
        boolean hasOwnRule) {

    /** Adds the counts of a later partition. */
    public Excess plus(Excess other) {
        return new Excess(
                segments + other.segments,
                entries + other.entries,
                bytes + other.bytes,
                keptEntries + other.keptEntries,
                keptBytes + other.keptBytes,
                firstSegment,
                hasOwnRule);
    }
}
