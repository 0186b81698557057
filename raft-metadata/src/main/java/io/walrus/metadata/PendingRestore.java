package io.walrus.metadata;

import java.util.Objects;
import java.util.SortedMap;

/**
 * A restore from a backup that has begun and not finished. Its partitions are kept apart from the
 * cluster's topics, so clients, retention and groups see either all of them or none.
 *
 * @param backupId the id of the backup
 * @param partitions the partitions whose entries are stored, by stored name
 */
public record PendingRestore(String backupId, SortedMap<String, TopicMetadata> partitions) {

    public PendingRestore {
        Objects.requireNonNull(backupId, "backupId");
        partitions = ClusterMetadata.shared(partitions);
    }
}
