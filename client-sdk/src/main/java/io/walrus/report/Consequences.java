package io.walrus.report;

import java.util.List;
import java.util.OptionalLong;

/**
 * What a change would do to a topic, which is the reply to {@code PREVIEW}.
 *
 * @param changes whether anything would be different afterwards
 * @param retention the rule that would apply
 * @param trimOffset the topic offset at which a trim would stop; empty for other changes, and from
 *     a node of an earlier release
 * @param openTransaction the number of the open transaction that begins there, if any
 */
public record Consequences(
        boolean changes,
        String retention,
        boolean hasOwnRule,
        List<Ended> ended,
        Counts counts,
        OptionalLong trimOffset,
        OptionalLong openTransaction) {

    /** Creates the consequences of a change other than a trim. */
    public Consequences(
            boolean changes,
            String retention,
            boolean hasOwnRule,
            List<Ended> ended,
            Counts counts) {
        this(
                changes,
                retention,
                hasOwnRule,
                ended,
                counts,
                OptionalLong.empty(),
                OptionalLong.empty());
    }

    /**
     * Something that users of the topic could no longer rely on.
     *
     * @param guarantee a stable name, such as {@code key_history}
     */
    public record Ended(String guarantee, String message) {}

    /**
     * What would be removed now, and what would remain.
     *
     * @param compactableEntries how many entries a pass of compaction would examine now
     * @param isComplete whether every partition has been counted
     */
    public record Counts(
            long segments,
            long entries,
            long bytes,
            long keptEntries,
            long keptBytes,
            long compactableEntries,
            boolean isComplete)
            implements ReportJson.Inline {

        public static final Counts NONE = new Counts(0, 0, 0, 0, 0, 0, true);
        public static final Counts UNKNOWN = new Counts(0, 0, 0, 0, 0, 0, false);

        public static Counts of(Excess excess, long compactableEntries) {
            return new Counts(
                    excess.segments(),
                    excess.entries(),
                    excess.bytes(),
                    excess.keptEntries(),
                    excess.keptBytes(),
                    compactableEntries,
                    true);
        }

        public Counts plus(Counts other) {
            return new Counts(
                    segments + other.segments,
                    entries + other.entries,
                    bytes + other.bytes,
                    keptEntries + other.keptEntries,
                    keptBytes + other.keptBytes,
                    compactableEntries + other.compactableEntries,
                    isComplete && other.isComplete);
        }
    }
}
