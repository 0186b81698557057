package io.walrus.metadata;

import java.util.Locale;

/** The delivery guarantee of a topic's shared cursor when a node fails. */
public enum ReadRule {
    /** The node that owns the cursor applies its own setting. */
    AS_NODE,
    /** The original name of {@link #AT_MOST_ONCE}, which stored metadata and older programs use. */
    STRICTLY_AT_ONCE,
    /**
     * The cursor is stored after entries are sent, so some may be redelivered after a failure.
     * Entries that were in flight to a client can still be skipped; use a group or a named cursor
     * for at-least-once processing.
     */
    AT_LEAST_ONCE;

    /**
     * The cursor is stored before an entry is sent, so no entry is delivered twice, but an entry
     * may be skipped.
     */
    public static final ReadRule AT_MOST_ONCE = STRICTLY_AT_ONCE;

    private static final String AT_MOST_ONCE_WORD = "at-most-once";

    /**
     * Returns the name used in replies and configuration: {@code as-node}, {@code at-least-once},
     * or, for compatibility, {@code strictly-at-once} for {@link #AT_MOST_ONCE}.
     */
    public String word() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /**
     * Parses {@code at-most-once} or any name that {@link #word} returns.
     *
     * @throws IllegalArgumentException if the name is not recognized
     */
    public static ReadRule of(String word) {
        if (word.equals(AT_MOST_ONCE_WORD)) {
            return AT_MOST_ONCE;
        }
        for (ReadRule rule : values()) {
            if (rule.word().equals(word)) {
                return rule;
            }
        }
        throw new IllegalArgumentException(
                "expected at-most-once, at-least-once or as-node, got '" + word + "'");
    }
}
