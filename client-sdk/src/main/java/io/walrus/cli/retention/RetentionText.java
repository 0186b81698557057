package io.walrus.cli.retention;

import io.vertx.core.json.JsonObject;
import io.walrus.protocol.Retention;
import io.walrus.text.ByteSize;
import io.walrus.text.TimeSpan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Retention rules, and what comes of them, for a person. */
final class RetentionText {

    private RetentionText() {}

    /** What is kept, as the end of a sentence. */
    static String kept(Retention rule) {
        List<String> limits = new ArrayList<>();
        if (rule.ageMillis() > 0) {
            limits.add(TimeSpan.text(Duration.ofMillis(rule.ageMillis())));
        }
        if (rule.bytes() > 0) {
            limits.add(ByteSize.text(rule.bytes()));
        }
        if (rule.entries() > 0) {
            limits.add("%,d entries".formatted(rule.entries()));
        }
        if (limits.isEmpty()) {
            return rule.unread() ? "unread entries" : "everything";
        }
        return String.join(" or ", limits) + (rule.unread() ? ", and all unread entries" : "");
    }

    /** Like {@link #kept(Retention)}, for a topic. A size or a count limits each partition. */
    static String kept(Retention rule, int partitions) {
        boolean isPerPartition = partitions > 1 && (rule.bytes() > 0 || rule.entries() > 0);
        return kept(rule) + (isPerPartition ? " in each of its " + partitions + " partitions" : "");
    }

    /** What a rule would remove, from a reply to EXCESS. */
    static String excess(JsonObject excess) {
        long segments = excess.getLong("segments", 0L);
        if (segments == 0) {
            return "nothing";
        }
        return "%,d %s with %,d entries, %s on each replica"
                .formatted(
                        segments,
                        segments == 1 ? "segment" : "segments",
                        excess.getLong("entries", 0L),
                        ByteSize.text(excess.getLong("bytes", 0L)));
    }

    /** The effect of a rule that has just been set, from a reply to EXCESS. */
    static String effect(Retention rule, JsonObject excess, int partitions) {
        String removed =
                excess.getLong("segments", 0L) == 0
                        ? "Nothing is removed now."
                        : "Removing " + excess(excess) + ".";
        long entries = excess.getLong("kept_entries", 0L);
        long bytes = excess.getLong("kept_bytes", 0L);
        boolean isOver =
                rule.entries() > 0 && entries > (double) rule.entries() * partitions
                        || rule.bytes() > 0 && bytes > (double) rule.bytes() * partitions;
        if (!isOver) {
            return removed;
        }
        return "%s %,d entries (%s) remain, because only whole segments are removed. A segment is removed once newer ones fill the limit%s."
                .formatted(
                        removed,
                        entries,
                        ByteSize.text(bytes),
                        rule.unread() ? " and every reader has passed it" : "");
    }
}
