package io.walrus.client;

import java.util.UUID;

/**
 * Identifies an append of {@link WalrusClient#appendOnce}. Save it before the call, so that a later
 * process can repeat the append without storing it twice.
 *
 * @param topicId the {@code topic_id} in the partition's {@linkplain WalrusClient#state state}, or
 *     0 for whichever topic has the name
 * @param producer the id of the producer, which no other producer may use
 * @param sequence the number of records that the producer has appended to the partition so far
 * @param segment the first segment that may have the append, which is the open one or an earlier
 *     one. A repeated append is looked for in this and every later segment.
 */
public record AppendId(long topicId, long producer, long sequence, int segment) {

    /**
     * Creates an id.
     *
     * @throws IllegalArgumentException if the segment is less than 1, or another number is negative
     */
    public AppendId {
        if (topicId < 0 || producer < 0 || sequence < 0 || segment < 1) {
            throw new IllegalArgumentException(
                    "the segment must be at least 1 and the other numbers at least 0, got topicId %d, producer %d, sequence %d and segment %d"
                            .formatted(topicId, producer, sequence, segment));
        }
    }

    /** Returns the id of a new producer's first append, with a random producer id. */
    public static AppendId first(long topicId, int segment) {
        return new AppendId(
                topicId, UUID.randomUUID().getLeastSignificantBits() & Long.MAX_VALUE, 0, segment);
    }

    /** Returns the id of the next append, once this one has stored its records at that place. */
    public AppendId next(int records, Place stored) {
        return new AppendId(topicId, producer, sequence + records, stored.segment());
    }
}
