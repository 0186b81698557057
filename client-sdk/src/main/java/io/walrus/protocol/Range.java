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
        check(1 <= segment, "a segment is a number from 1", segment);
    }

    static void segmentOrShared(int segment, long offset) {
        segmentOr("the shared cursor", segment, offset);
    }

    static void segmentOrHeld(int segment, long offset) {
        segmentOr("the first entry still there", segment, offset);
    }

    private static void segmentOr(String zero, int segment, long offset) {
        offset(offset);
        if (segment < 1) {
            check(segment == 0, "a segment is a number from 1, or 0 for " + zero, segment);
            check(offset == 0, "the offset beside segment 0 (" + zero + ") is 0", offset);
        }
    }

    static void offset(long offset) {
        check(0 <= offset, "an offset is a number from 0", offset);
    }

    static void epochMillis(long epochMillis) {
        check(0 <= epochMillis, "epochMillis is a number from 0", epochMillis);
    }

    static void producer(long producer) {
        check(0 <= producer, "a producer is a number from 0", producer);
    }

    /** The numbers of a whole batch behind it fit too. */
    static void sequence(long sequence) {
        check(
                0 <= sequence && sequence <= SEQUENCE_MAX,
                "a sequence is 0 to " + SEQUENCE_MAX,
                sequence);
    }

    static void count(int count) {
        check(
                1 <= count && count <= Command.BATCH_ENTRIES_MAX,
                "a batch has 1 to " + Command.BATCH_ENTRIES_MAX + " entries",
                count);
    }

    static void bytes(int maxBytes) {
        check(
                1 <= maxBytes && maxBytes <= FrameParser.FRAME_BYTES_MAX_CEILING,
                "maxBytes is 1 to " + FrameParser.FRAME_BYTES_MAX_CEILING,
                maxBytes);
    }

    static void timeout(int timeoutMillis) {
        check(
                0 <= timeoutMillis && timeoutMillis <= TIMEOUT_MILLIS_MAX,
                "timeoutMillis is 0 to " + TIMEOUT_MILLIS_MAX,
                timeoutMillis);
    }

    static void hold(int holdMillis) {
        check(
                1 <= holdMillis && holdMillis <= GroupCommand.HOLD_MILLIS_MAX,
                "holdMillis is 1 to " + GroupCommand.HOLD_MILLIS_MAX,
                holdMillis);
    }

    static void delay(int delayMillis) {
        check(
                0 <= delayMillis && delayMillis <= GroupCommand.HOLD_MILLIS_MAX,
                "delayMillis is 0 to " + GroupCommand.HOLD_MILLIS_MAX,
                delayMillis);
    }

    static void deliveries(int maxDeliveries) {
        check(
                0 <= maxDeliveries && maxDeliveries <= GroupCommand.DELIVERIES_MAX,
                "maxDeliveries is 0 (no limit) to " + GroupCommand.DELIVERIES_MAX,
                maxDeliveries);
    }

    static void replicas(int least, int replicas) {
        check(
                least <= replicas && replicas <= REPLICAS_MAX,
                "replicas is " + least + " to " + REPLICAS_MAX,
                replicas);
    }

    static void node(int node) {
        check(1 <= node, "a node is a number from 1", node);
    }

    /** The rule in the word that servers of every version take. */
    static String readRule(String rule) {
        if (rule.equals(RELEASED_AT_MOST_ONCE) || rule.equals(READ_RULES.get(0))) {
            return RELEASED_AT_MOST_ONCE;
        }
        if (!READ_RULES.contains(rule)) {
            throw new IllegalArgumentException("rule is one of " + READ_RULES + "; came: " + rule);
        }
        return rule;
    }

    private static void check(boolean holds, String rule, long came) {
        if (!holds) {
            throw new IllegalArgumentException(rule + "; came: " + came);
        }
    }
}
