package io.walrus.protocol;

import io.walrus.internal.wire.Advice;
import io.walrus.internal.wire.ErrorToken;
import java.util.OptionalInt;

/**
 * One partition of a topic. Its {@linkplain #name() name} can be used in place of a topic's name in
 * any request about entries, places, cursors or groups.
 *
 * <p>If a topic has several partitions, each request treats its plain name as follows:
 *
 * <ul>
 *   <li>{@code PUT}: Goes to the partition of its key if the payload is an envelope with a key, and
 *       otherwise to the partitions in turn.
 *   <li>{@code GET}, {@code GETB}, {@code GETM}: Return entries from one partition, starting with
 *       the next one each time. {@code EMPTY} means that each partition was empty when it was
 *       asked.
 *   <li>{@code WAIT <topic> 0 0}, {@code WAITANY}: Wait for any partition, or for any of those
 *       listed.
 *   <li>{@code DELETE}, {@code KEEP}, {@code CONFIG}, {@code REPLICAS}, {@code READS}, {@code
 *       PARTS}, {@code KREADERS}: Apply to all partitions, and fail with {@code BAD_REQUEST} for a
 *       single one.
 *   <li>{@code ROLL}, {@code CURSDEL}, {@code EXCESS}, {@code GROUPS}, {@code REDRIVE}, {@code
 *       GROUPDEL}: Cover all partitions, and add up any counts. After a failure, some partitions
 *       may have been reached.
 *   <li>{@code GROUPSET}, {@code GROUPKEY}: Create or change the group in every partition. A new
 *       group must start at {@code 1 0}. To start elsewhere, create it in each partition, beginning
 *       with partition 0.
 *   <li>{@code GROUP}: Adds up the counts and reports the largest {@code oldest_millis}, but no
 *       position.
 *   <li>{@code STATE}: Describes partition 0, and adds {@code partition_states}.
 *   <li>any other: Changes nothing, and fails with {@code ERR BAD_REQUEST PARTITIONED <n>: …}.
 *       Clients may match that prefix, in which {@code n} is the number of partitions.
 * </ul>
 *
 * @param topic the name of the topic
 * @param index the number of the partition, starting at 0
 */
public record Partition(String topic, int index) {

    /** The maximum number of partitions of a topic. */
    public static final int COUNT_MAX = 10_000;

    private static final char SEPARATOR = '@';

    public Partition {
        if (index < 0 || index >= COUNT_MAX) {
            throw new IllegalArgumentException(
                    "a partition must be between 0 and %d, got %d".formatted(COUNT_MAX - 1, index));
        }
    }

    /** Parses a valid name such as {@code orders@3}. A name without a number is partition 0. */
    public static Partition of(String name) {
        int at = name.lastIndexOf(SEPARATOR);
        return at < 0
                ? new Partition(name, 0)
                : new Partition(
                        name.substring(0, at), Integer.parseInt(name, at + 1, name.length(), 10));
    }

    /**
     * Returns the error for a request that serves a single partition but names a topic with
     * several. Its message starts with {@code PARTITIONED <count>:}, which clients match.
     */
    public static Reply.Err refusal(Verb verb, String topic, int count) {
        return new Reply.Err(
                ErrorCode.BAD_REQUEST,
                ErrorToken.PARTITIONED.mark(
                        count,
                        ("%s serves one partition, but topic %s has %s; name one of %s "
                                        + Advice.NAME_PARTITION.text())
                                .formatted(
                                        verb,
                                        topic,
                                        count,
                                        new Partition(topic, 0).name(),
                                        new Partition(topic, count - 1).name())));
    }

    /**
     * Returns the number of partitions that a {@link #refusal} reports, or empty for other errors.
     */
    public static OptionalInt countInRefusal(ErrorCode code, String message) {
        long count = ErrorToken.PARTITIONED.numberIn(message).orElse(0);
        return code == ErrorCode.BAD_REQUEST && count > 0 && count <= COUNT_MAX
                ? OptionalInt.of((int) count)
                : OptionalInt.empty();
    }

    /** Returns the name that addresses this partition alone, such as {@code orders@0}. */
    public String name() {
        return topic + SEPARATOR + index;
    }

    /**
     * Returns the name under which nodes store this partition. Partition 0 is stored under the name
     * of its topic, so a topic gets more partitions without moving any data.
     */
    public String storedName() {
        return index == 0 ? topic : name();
    }
}
