package io.walrus.cli.retention;

import io.walrus.cli.command.Preview;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.protocol.Retention;
import io.walrus.report.Consequences;
import io.walrus.text.ByteSize;
import io.walrus.text.TimeSpan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Retention rules, and what comes of them, for a person. */
public final class RetentionText {

    private RetentionText() {}

    /** Parses the rule in a report. An earlier release sends none, and keeps everything. */
    public static Retention ruleIn(String word) {
        return word.isEmpty()
                ? Retention.EVERYTHING
                : Retention.parse(word).orElse(Retention.EVERYTHING);
    }

    public static Retention clusterRule(ServerConnection connection) {
        return ruleIn(connection.metrics().retention());
    }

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

    /** Describes a topic's new rule and its effect. */
    public static String result(Preview preview, Retention rule, boolean isOwn, int partitions) {
        String kept =
                preview.topic()
                        + " keeps "
                        + kept(rule, partitions)
                        + (isOwn ? "" : " (the cluster's rule)");
        return rule.equals(Retention.EVERYTHING) || !preview.isComplete()
                ? kept
                : kept + ". " + effect(rule, preview, partitions);
    }

    private static String effect(Retention rule, Preview preview, int partitions) {
        Consequences.Counts excess = preview.report().counts();
        String removed =
                excess.segments() == 0
                        ? "Nothing is removed now."
                        : "Removing " + preview.removed() + ".";
        long entries = excess.keptEntries();
        long bytes = excess.keptBytes();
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
