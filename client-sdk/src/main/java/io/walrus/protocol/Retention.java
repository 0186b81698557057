package io.walrus.protocol;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * How much of a topic is kept, as requests and STATE write it: {@code everything}, or limits and
 * {@code unread} joined by commas, such as {@code age=604800000,bytes=10737418240,unread}.
 *
 * <p>Segments are removed whole, the oldest first, once they are beyond any of the limits.
 *
 * @param ageMillis entries appended longer ago may go; 0: no limit
 * @param bytes what lies further from the end than so many bytes may go; 0: no limit
 * @param entries what lies further from the end than so many entries may go; 0: no limit
 * @param unread whether entries stay, whatever the limits say, until every reader has passed them;
 *     without a limit they go then
 */
public record Retention(long ageMillis, long bytes, long entries, boolean unread) {

    /** Removes nothing. */
    public static final Retention EVERYTHING = new Retention(0, 0, 0, false);

    /** What a topic without a rule of its own is said to have. */
    public static final String AS_CLUSTER = "as-cluster";

    private static final String RULE =
            "a retention rule must be everything, or any of age=MILLIS,bytes=N,entries=N,unread";

    private static final String KEEPS_ALL = "everything";
    private static final String UNREAD = "unread";

    /** Refuses negative numbers. */
    public Retention {
        if (ageMillis < 0 || bytes < 0 || entries < 0) {
            throw new IllegalArgumentException(
                    "a retention limit must be at least 1, or 0 for no limit, got %d ms, %d bytes, %d entries"
                            .formatted(ageMillis, bytes, entries));
        }
    }

    /** The rule in that word; empty for {@value #AS_CLUSTER}. */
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

    /** What {@link #parse} reads. */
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
