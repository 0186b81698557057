package io.walrus.node.operation.kafkagroup;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.Partition;

/**
 * The position that a Kafka consumer group has committed in one partition.
 *
 * @param topicId the id of the topic's partition 0, which distinguishes it from a later topic with
 *     the same name
 * @param offset the topic offset of the next entry to read; clients may commit any number
 * @param leaderEpoch the epoch of the last entry read, or -1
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
        implements StateRecord {

    /** Returns whether the topic was deleted. A view that predates the topic returns false. */
    public boolean isDeletedIn(ClusterMetadata view) {
        return new StoredTopic(partition.topic(), topicId).isDeletedIn(view);
    }
}
