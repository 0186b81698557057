package io.walrus.protocol;

/**
 * One partition of a topic. Its {@linkplain #name() name} can be used in place of a topic's name in
 * any request about entries, places, cursors or groups.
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
