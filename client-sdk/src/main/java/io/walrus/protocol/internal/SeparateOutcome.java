package io.walrus.protocol.internal;

/**
 * What became of the entries of a request that {@linkplain KnownFields#SEPARATE asks} to treat them
 * as separate appends, if they did not all have the same outcome. The reply itself is an error.
 *
 * @param stored the number of entries at the start that are stored, in the requested segment
 * @param offset the offset of the first of those
 * @param failed the number of following entries to which the error applies. Any others were not
 *     stored, and may be sent again
 */
public record SeparateOutcome(int stored, long offset, int failed) {

    /** The most entries that such a request may have. They fit into one write of the log. */
    public static final int ENTRIES_MAX = 1_000;

    public SeparateOutcome {
        if (stored < 0 || offset < 0 || failed < 1) {
            throw new IllegalArgumentException(
                    "expected two numbers from 0 and one from 1, got %s, %s and %s"
                            .formatted(stored, offset, failed));
        }
    }

    static SeparateOutcome parse(String text) {
        String[] parts = text.split(":", -1);
        if (parts.length != 3) {
            throw new IllegalArgumentException("expected three numbers, got " + text);
        }
        return new SeparateOutcome(
                Integer.parseInt(parts[0]), Long.parseLong(parts[1]), Integer.parseInt(parts[2]));
    }

    String text() {
        return stored + ":" + offset + ":" + failed;
    }
}
