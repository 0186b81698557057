package io.walrus.metadata;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;

/**
 * A restore from a backup that has begun and not finished. Its partitions are kept apart from the
 * cluster's topics, so clients, retention and groups see either all of them or none.
 *
 * @param backupId the id of the backup
 * @param partitions the partitions whose entries are stored, by stored name
 * @param reservation what a restore of single topics has reserved; a restore of the whole cluster
 *     reserves everything
 */
public record PendingRestore(
        String backupId,
        SortedMap<String, TopicMetadata> partitions,
        Optional<Reservation> reservation) {

    /**
     * The names of the topics that are being restored, and the ids {@code [firstId, endId)} of
     * their partitions and groups.
     */
    public record Reservation(List<String> topics, long firstId, long endId) {
        public Reservation {
            topics = List.copyOf(topics);
        }
    }

    public PendingRestore {
        Objects.requireNonNull(backupId, "backupId");
        Objects.requireNonNull(reservation, "reservation");
        partitions = ClusterMetadata.shared(partitions);
    }

    /** Creates a restore of the whole cluster. */
    public PendingRestore(String backupId, SortedMap<String, TopicMetadata> partitions) {
        this(backupId, partitions, Optional.empty());
    }

    /** Returns whether a partition with this id may belong to the restore. */
    public boolean reserves(long id) {
        return reservation.map(ids -> ids.firstId() <= id && id < ids.endId()).orElse(true);
    }

    /** Returns whether a partition with this stored name may belong to the restore. */
    public boolean reserves(String name) {
        return reservation.isEmpty()
                || GroupTopic.of(name)
                        .map(group -> reserves(group.topicId()))
                        .orElseGet(
                                () -> reservation.get().topics().contains(TopicName.topicOf(name)));
    }
}
