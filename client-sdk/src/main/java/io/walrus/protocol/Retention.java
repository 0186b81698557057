package io.walrus.protocol;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A retention rule, which determines how much of a topic is kept. In requests and in STATE, a rule
 * is written as {@code everything} or as a comma-separated list, such as {@code
 * age=604800000,bytes=10737418240,unread}.
 *
 * <p>Whole segments are removed, oldest first, once they exceed any of the limits.
 *
 * @param ageMillis the age in milliseconds after which entries may be removed, or 0 for no limit
 * @param bytes the number of most recent bytes to keep, or 0 for no limit
 * @param entries the number of most recent entries to keep, or 0 for no limit
 * @param unread whether to keep entries until every reader has passed them, regardless of the
 *     limits. If there are no limits, entries may be removed as soon as every reader has passed
 *     them.
 */
public record Retention(long ageMillis, long bytes, long entries, boolean unread) {

    /** The rule that keeps everything. */
    public static final Retention EVERYTHING = new Retention(0, 0, 0, false);

    /** The text that stands for the cluster's rule, for a topic that has none of its own. */
    public static final String AS_CLUSTER = "as-cluster";

    private static final String RULE =
            "a retention rule must be everything, or any of age=MILLIS,bytes=N,entries=N,unread";

    private static final String KEEPS_ALL = "everything";
    private static final String UNREAD = "unread";

    /**
     * Creates a rule.
     *
     * @throws IllegalArgumentException if a limit is negative
     */
    public Retention {
        if (ageMillis < 0 || bytes < 0 || entries < 0) {
            throw new IllegalArgumentException(
                    "a retention limit must be at least 1, or 0 for no limit, got %d ms, %d bytes, %d entries"
                            .formatted(ageMillis, bytes, entries));
        }
    }

    /**
     * Parses a rule, or returns an empty result for {@value #AS_CLUSTER}.
     *
     * @throws IllegalArgumentException if the text is not a valid rule
     */
    public static Optional<Retention> parse(String word) {
        if (word.equals(AS_CLUSTER)) {
            return Optional.empty();
        }
        if (word.equals(KEEPS_ALL)) {
            return Optional.of(EVERYTHING);
        }
        long age = 0;
        long bytes = 0;
        long entries = 0;
        boolean unread = false;
        for (String part : word.split(",", -1)) {
            String[] pair = part.split("=", 2);
            switch (pair[0]) {
                case "age" -> age = limit(pair, word);
                case "bytes" -> bytes = limit(pair, word);
                case "entries" -> entries = limit(pair, word);
                case UNREAD -> unread = pair.length == 1 || refused(word);
                default -> refused(word);
            }
        }
        return Optional.of(new Retention(age, bytes, entries, unread));
    }

    private static long limit(String[] pair, String word) {
        if (pair.length < 2 || !pair[1].matches("0*[1-9][0-9]{0,17}")) {
            refused(word);
        }
        return Long.parseLong(pair[1]);
    }

    private static boolean refused(String word) {
        throw new IllegalArgumentException(RULE + ", got " + word);
    }

    /** Returns this rule in the format that {@link #parse} accepts. */
    public String word() {
        List<String> parts = new ArrayList<>();
        add(parts, "age", ageMillis);
        add(parts, "bytes", bytes);
        add(parts, "entries", entries);
        if (unread) {
            parts.add(UNREAD);
        }
        return parts.isEmpty() ? KEEPS_ALL : String.join(",", parts);
    }

    private static void add(List<String> parts, String name, long limit) {
        if (limit > 0) {
            parts.add(name + "=" + limit);
        }
    }

    /** The word for a rule, or for none. */
    static String word(Optional<Retention> rule) {
        return rule.map(Retention::word).orElse(AS_CLUSTER);
    }
}
