package io.walrus.client;

import org.jspecify.annotations.Nullable;

/**
 * A decoded entry of a {@link TypedTopic}.
 *
 * @param key the key, or null if the record has none
 * @param value the value, or null if the record is a tombstone
 * @param raw the entry with its bytes, headers and times. It is a {@link TakenEntry} in a worker,
 *     and an {@link Entry} in a reader or a table.
 */
@SuppressWarnings("exports")
public record TypedEntry<K, V>(@Nullable K key, @Nullable V value, RecordEntry raw) {

    /** Returns the number of the entry's partition, starting at 0. */
    public int partition() {
        return raw.partition();
    }

    /** Returns the entry's {@linkplain RecordEntry#topicOffset offset in its partition}. */
    public long topicOffset() {
        return raw.topicOffset();
    }

    /**
     * Returns the number of times that its group has delivered the entry, including this delivery.
     * It is 0 for an entry from a reader or a table.
     */
    public int deliveries() {
        return raw instanceof TakenEntry taken ? taken.deliveries() : 0;
    }
}
