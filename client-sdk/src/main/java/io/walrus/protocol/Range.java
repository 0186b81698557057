package io.walrus.protocol;

import java.util.List;

/** The ranges of the numbers in commands, each declared once and refused in the same words. */
final class Range {

    /** What a shared cursor may promise. */
    static final List<String> READ_RULES = List.of("at-most-once", "at-least-once", "as-node");

    /** The released name of {@code at-most-once}; servers of every version take it. */
    static final String RELEASED_AT_MOST_ONCE = "strictly-at-once";

    static final int TIMEOUT_MILLIS_MAX = 60_000;

    static final long SEQUENCE_MAX = Long.MAX_VALUE - Command.BATCH_ENTRIES_MAX;

    static final int REPLICAS_MAX = 7;

    private Range() {}

    static void segment(int segment) {
        check(1 <= segment, "segment must be at least 1", segment);
    }

    static void segmentOrOpen(int segment) {
        check(0 <= segment, "segment must be at least 1, or 0 for the open one", segment);
    }

    static void segmentOrShared(int segment, long offset) {
        segmentOr("the shared cursor", segment, offset);
    }

    static void segmentOrHeld(int segment, long offset) {
        segmentOr("the first remaining entry", segment, offset);
    }

    private static void segmentOr(String zero, int segment, long offset) {
        offset(offset);
        if (segment < 1) {
            check(segment == 0, "segment must be at least 1, or 0 for " + zero, segment);
            check(offset == 0, "offset must be 0 if segment is 0 (" + zero + ")", offset);
        }
    }

    static void offset(long offset) {
        check(0 <= offset, "offset must be at least 0", offset);
    }

    static void generation(long generation) {
        check(1 <= generation, "generation must be at least 1", generation);
    }

    static void epochMillis(long epochMillis) {
        check(0 <= epochMillis, "epochMillis must be at least 0", epochMillis);
    }

    static void producer(long producer) {
        check(0 <= producer, "producer must be at least 0", producer);
    }

    /** The numbers of a whole batch behind it fit too. */
    static void sequence(long sequence) {
        between("sequence", sequence, 0, SEQUENCE_MAX);
    }

    static void count(int count) {
        check(
                1 <= count && count <= Command.BATCH_ENTRIES_MAX,
                "a batch must have 1 to " + Command.BATCH_ENTRIES_MAX + " entries",
                count);
    }

    static void records(int count) {
        check(
                1 <= count && count <= RecordCommand.BATCH_RECORDS_MAX,
                "a batch must have 1 to " + RecordCommand.BATCH_RECORDS_MAX + " records",
                count);
    }

    static void partitions(int count) {
        between("partitions", count, 1, Partition.COUNT_MAX);
    }

    static void bytes(int maxBytes) {
        between("maxBytes", maxBytes, 1, FrameParser.FRAME_BYTES_MAX_CEILING);
    }

    static void timeout(int timeoutMillis) {
        between("timeoutMillis", timeoutMillis, 0, TIMEOUT_MILLIS_MAX);
    }

    static void hold(int holdMillis) {
        between("holdMillis", holdMillis, 1, GroupCommand.HOLD_MILLIS_MAX);
    }

    static void delay(int delayMillis) {
        between("delayMillis", delayMillis, 0, GroupCommand.HOLD_MILLIS_MAX);
    }

    static void deliveries(int maxDeliveries) {
        check(
                0 <= maxDeliveries && maxDeliveries <= GroupCommand.DELIVERIES_MAX,
                "maxDeliveries must be between 0 (no limit) and " + GroupCommand.DELIVERIES_MAX,
                maxDeliveries);
    }

    static void replicas(int least, int replicas) {
        between("replicas", replicas, least, REPLICAS_MAX);
    }

    static void node(int node) {
        check(1 <= node, "node must be at least 1", node);
    }

    /** The rule in the word that servers of every version take. */
    static String readRule(String rule) {
        if (rule.equals(RELEASED_AT_MOST_ONCE) || rule.equals(READ_RULES.get(0))) {
            return RELEASED_AT_MOST_ONCE;
        }
        if (!READ_RULES.contains(rule)) {
            throw new IllegalArgumentException(
                    "rule must be one of " + READ_RULES + ", got " + rule);
        }
        return rule;
    }

    private static void between(String name, long value, long min, long max) {
        if (value < min || max < value) {
            throw new IllegalArgumentException(
                    name + " must be between " + min + " and " + max + ", got " + value);
        }
    }

    private static void check(boolean holds, String rule, long came) {
        if (!holds) {
            throw new IllegalArgumentException(rule + ", got " + came);
        }
    }
}
