package io.walrus.wal;

import java.time.Duration;
import java.util.Objects;

/**
 * Limits how much of a topic the log keeps. Once per second, the log deletes each of the topic's
 * oldest files whose entries are all beyond one of the limits. It does so even if a cursor has not
 * read them yet.
 *
 * <p>Because only whole files are deleted, a topic can exceed its limits. To bound the excess, a
 * file of 4 MiB or more ends once it holds a quarter of a limit.
 *
 * @param age how long to keep an entry. Once the newest entry is older than this, all entries are
 *     removed.
 * @param bytes how many bytes of the newest entries to keep, including their headers, or {@code
 *     Long.MAX_VALUE} for no limit
 * @param entries how many of the newest entries to keep, or {@code Long.MAX_VALUE} for no limit
 */
public record Retention(Duration age, long bytes, long entries) {

    /** Keeps all entries. This is the default. */
    public static final Retention FOREVER =
            new Retention(Duration.ofSeconds(Long.MAX_VALUE), Long.MAX_VALUE, Long.MAX_VALUE);

    /**
     * Creates a retention with all three limits.
     *
     * @throws IllegalArgumentException if a limit is zero or negative
     */
    public Retention {
        Objects.requireNonNull(age, "age");
        if (age.isNegative() || age.isZero() || bytes < 1 || entries < 1) {
            throw new IllegalArgumentException(
                    "retention limits must be positive, got an age of %s, %d bytes and %d entries"
                            .formatted(age, bytes, entries));
        }
    }

    /** Returns a retention that keeps entries for the given time, regardless of their size. */
    public static Retention ofAge(Duration age) {
        return new Retention(age, Long.MAX_VALUE, Long.MAX_VALUE);
    }

    /**
     * Returns a retention that keeps at least this many bytes of the newest entries, including
     * their headers.
     */
    public static Retention ofBytes(long bytes) {
        return new Retention(FOREVER.age(), bytes, Long.MAX_VALUE);
    }

    /** Returns a retention that keeps at least this many of the newest entries. */
    public static Retention ofEntries(long entries) {
        return new Retention(FOREVER.age(), Long.MAX_VALUE, entries);
    }
}
