package io.walrus.protocol.internal;

import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Declares each field that this release reads or sends. A released name keeps its type and its
 * meaning forever. The parser refuses a value of the wrong type, so a handler never sees one.
 */
public final class KnownFields {

    private static final Map<String, Field<?>> BY_NAME = new TreeMap<>();

    /** Selects a copy that a node has moved aside, by the number that ASIDE has listed. */
    public static final Field<Long> SET_ASIDE_COPY = declare(Field.number("copy"));

    /**
     * The number of partitions by which the sender has chosen the partition of an append of
     * records, or of a read by key. The request is refused if the topic has another number.
     */
    public static final Field<Long> PARTITIONS = declare(Field.number("partitions"));

    /**
     * The number of partitions that TAKEANY may ask at once, each for an equal part of its limits.
     * The reply may then have entries of all of them.
     */
    public static final Field<Long> PARTS = declare(Field.number("parts"));

    /**
     * Asking for it makes each entry of a numbered append to a given segment an append of its own.
     * The reply has it only if their outcomes differ.
     */
    public static final Field<SeparateOutcome> SEPARATE =
            declare(Field.separateOutcome("separate"));

    /** The identity that the sender knows for the segment that its request names. */
    public static final Field<Long> SEGMENT_IDENTITY = declare(Field.number("node.identity"));

    /** If it is 1, a read of uncommitted records leaves out those of aborted transactions. */
    public static final Field<Long> SKIP_ABORTED = declare(Field.number("node.skipaborted"));

    /** Asks TIMEIN for the first record with the latest timestamp before this offset. */
    public static final Field<Long> PEAK_BEFORE = declare(Field.number("node.peakbefore"));

    private KnownFields() {}

    static <T> Field<T> declare(Field<T> field) {
        if (BY_NAME.put(field.name(), field) != null) {
            throw new IllegalStateException("the field " + field + " is declared twice");
        }
        return field;
    }

    public static Collection<Field<?>> all() {
        return Collections.unmodifiableCollection(BY_NAME.values());
    }

    static Optional<Field<?>> named(String name) {
        return Optional.ofNullable(BY_NAME.get(name));
    }
}
