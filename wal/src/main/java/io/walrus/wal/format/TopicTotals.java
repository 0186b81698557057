package io.walrus.wal.format;

import java.util.Optional;

/**
 * How much a log holds. Ids are never reused and ends never go back, so the totals at a closing
 * remain a lower bound until one of those topics is deleted, even if an earlier release runs since.
 *
 * @param newestId the highest id of a topic, or 0 if there is none
 * @param topics the number of topics
 * @param entries the sum of their end offsets
 */
public record TopicTotals(long newestId, int topics, long entries) {

    public static final TopicTotals NONE = new TopicTotals(0, 0, 0);

    /** Adds a topic. */
    public TopicTotals plus(long id, long endOffset) {
        return new TopicTotals(Math.max(newestId, id), topics + 1, entries + endOffset);
    }

    /**
     * Describes what has been lost since these totals were taken.
     *
     * @param now the totals of the topics whose ids are at most {@link #newestId}
     * @param idBound one more than the highest id that the catalog knows to have been used
     */
    public Optional<String> lossIn(TopicTotals now, long idBound) {
        if (idBound <= newestId || now.topics > topics) {
            return Optional.of("a creation or deletion of a topic before the last closing");
        }
        long missing = entries - now.entries;
        return now.topics == topics && missing > 0
                ? Optional.of(
                        "the end of a topic (%d of the entries at the last closing)"
                                .formatted(missing))
                : Optional.empty();
    }
}
