package io.walrus.cli.transfer;

import io.walrus.cli.output.EntryLine;
import io.walrus.protocol.ConfigCommand;
import io.walrus.report.TopicState;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Tells whether the export of a partition may lack a tombstone, so that an import would bring a
 * deleted key back. A tombstone stays for {@code delete.retention.ms} after its first compaction.
 *
 * @param state the partition's STATE before the export
 * @param since no tombstone that the file needs was compacted before this time
 */
record TombstoneDeadline(TopicState state, Instant since) {

    /**
     * @param last the partition's last line in the file, if the export resumes
     */
    static TombstoneDeadline of(TopicState state, @Nullable EntryLine last, Instant now) {
        return last != null && compactedEnd(state) > last.topicOffset() + 1
                ? new TombstoneDeadline(
                        state, Objects.requireNonNullElse(last.time(), Instant.EPOCH))
                : new TombstoneDeadline(state, now);
    }

    /** Whether the partition has holes, or may get some. */
    boolean applies() {
        return state.isCompacted() || !state.compactedSegments().isEmpty();
    }

    /** Whether a tombstone may have been removed before the export began at that time. */
    boolean wasMissedBefore(Instant start) {
        return since.isBefore(start) && hasPassed(start);
    }

    /** Whether one may have been removed during the export, given the STATE after it. */
    boolean wasMissedDuring(TopicState after, Instant end) {
        return !state.compactedSegments().equals(after.compactedSegments()) && hasPassed(end);
    }

    private boolean hasPassed(Instant now) {

        Duration retention = Duration.ofMillis(ConfigCommand.tombstoneMillisIn(state.settings()));
        return Duration.between(since, now).compareTo(retention) >= 0;
    }

    private static long compactedEnd(TopicState state) {
        return state.compactedSegments().values().stream()
                .mapToLong(TopicState.Compacted::endOffset)
                .max()
                .orElse(0);
    }
}
