package io.walrus.metadata;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The topics that the cluster has had and no longer has. A node erases its copies of those, but
 * sets aside the copies of a topic that the metadata has never had.
 *
 * <p>The record is bounded, and errs towards erasing. When it is full, it drops the topic with the
 * lowest ids and raises the floor to them. An unknown topic is therefore mistaken for a deleted one
 * only after more than 1,000 newer topics have been deleted.
 *
 * @param floor every id up to this one counts as one that the cluster has had
 * @param topics the deleted topics that have higher ids
 */
public record DeletedTopics(long floor, List<Ids> topics) {
    static final int TOPICS_MAX = 1_000;

    private static final int ANY_NAME = 0;

    /**
     * The ids {@code [first, last]}, among which are those of a topic's partitions.
     *
     * @param nameHash the {@link String#hashCode} of the topic's name; 0 matches any name
     */
    public record Ids(int nameHash, long first, long last) {}

    public DeletedTopics {
        topics = List.copyOf(topics);
    }

    /** Returns a record in which every id up to this one counts as deleted. */
    static DeletedTopics upTo(long id) {
        return new DeletedTopics(id, List.of());
    }

    /** Returns whether the cluster may have deleted a partition of that topic with that id. */
    boolean mayInclude(String topic, long id) {
        return id <= floor
                || topics.stream()
                        .filter(ids -> ids.first() <= id && id <= ids.last())
                        .anyMatch(
                                ids ->
                                        ids.nameHash() == ANY_NAME
                                                || ids.nameHash() == topic.hashCode());
    }

    DeletedTopics with(String topic, long firstId, long lastId) {
        return with(new Ids(topic.hashCode(), firstId, lastId));
    }

    /** Adds the ids under which a restore may have stored entries that no topic has got. */
    DeletedTopics withUnused(PendingRestore.Reservation reserved) {
        return with(new Ids(ANY_NAME, reserved.firstId(), reserved.endId() - 1));
    }

    private DeletedTopics with(Ids added) {
        if (added.last() <= floor) {
            return this;
        }
        var all = new ArrayList<>(topics);
        all.add(added);
        all.sort(Comparator.comparingLong(Ids::last));
        return all.size() <= TOPICS_MAX
                ? new DeletedTopics(floor, all)
                : new DeletedTopics(all.get(0).last(), all.subList(1, all.size()));
    }
}
