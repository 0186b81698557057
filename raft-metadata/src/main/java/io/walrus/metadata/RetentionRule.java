package io.walrus.metadata;

import java.util.Map;

/**
 * Limits how much of a topic is kept. Whole segments are removed, oldest first, once they exceed
 * any of the limits.
 *
 * @param ageMillis entries older than this may be removed; 0 for no limit
 * @param bytes entries more than this many bytes from the end may be removed; 0 for no limit
 * @param entries entries more than this many entries from the end may be removed; 0 for no limit
 * @param unread whether to keep entries, regardless of the limits, until every reader has passed
 *     them; if no limit is set, they are removed at that point
 */
public record RetentionRule(long ageMillis, long bytes, long entries, boolean unread) {

    /** The rule that keeps everything. */
    public static final RetentionRule EVERYTHING = new RetentionRule(0, 0, 0, false);

    /**
     * A placeholder while a topic's settings change. It holds compaction back and removes nothing,
     * under any settings and in every release. Its limit is the highest that clients can parse.
     */
    public static final RetentionRule NEUTRAL =
            new RetentionRule(0, 0, 999_999_999_999_999_999L, true);

    public RetentionRule {
        if (ageMillis < 0 || bytes < 0 || entries < 0) {
            throw new IllegalArgumentException(
                    "expected limits of at least 0, found %d ms, %d bytes, %d entries"
                            .formatted(ageMillis, bytes, entries));
        }
    }

    /** Returns this rule, or what {@link #NEUTRAL} amounts to in a topic with these settings. */
    public RetentionRule meantFor(Map<String, String> settings) {
        return equals(NEUTRAL)
                ? new RetentionRule(0, 0, 0, TopicSettings.isCompactionEnabled(settings))
                : this;
    }

    /** Returns whether the rule limits the age, size or number of entries. */
    public boolean isLimited() {
        return ageMillis > 0 || bytes > 0 || entries > 0;
    }

    /**
     * Returns the text form of the rule: {@code everything}, or the applicable parts of {@code
     * age=MILLIS,bytes=N,entries=N,unread}.
     */
    public String word() {
        String limits =
                written("age", ageMillis) + written("bytes", bytes) + written("entries", entries);
        String all = limits + (unread ? ",unread" : "");
        return all.isEmpty() ? "everything" : all.substring(1);
    }

    private static String written(String name, long limit) {
        return limit > 0 ? "," + name + "=" + limit : "";
    }
}
