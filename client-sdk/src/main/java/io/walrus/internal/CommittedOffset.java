package io.walrus.internal;

import io.walrus.protocol.Partition;

/**
 * The position that a Kafka consumer group has committed in one partition.
 *
 * @param topicId the id of the topic's partition 0, which distinguishes it from a later topic with
 *     the same name
 * @param offset the topic offset of the next entry to read; clients may commit any number
 * @param leaderEpoch the epoch of the last entry read, -1 or {@link #RESTORED_EPOCH}
 * @param metadata free text from the client
 * @param commitMillis the time of the commit, in milliseconds since 1970
 * @param expireMillis the expiry time that an old client asked for, or -1
 */
public record CommittedOffset(
        String group,
        Partition partition,
        long topicId,
        long offset,
        int leaderEpoch,
        String metadata,
        long commitMillis,
        long expireMillis)
        implements KafkaGroupRecord {

    /**
     * Marks an offset that a restore has added to an existing group. Its topic does not count for
     * the rights on the group, or the restore would lock out consumers that may not read that
     * topic.
     */
    public static final int RESTORED_EPOCH = Integer.MIN_VALUE;

    public boolean affectsRights() {
        return leaderEpoch != RESTORED_EPOCH;
    }
}
