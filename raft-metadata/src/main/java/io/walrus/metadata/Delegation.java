package io.walrus.metadata;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * A named cursor that a coordinator moves for a while. The metadata then has the cursor's exact
 * segment, but only a lower bound of its offset, and refuses to move or delete it for anyone else.
 *
 * <p>A delegation is stored among the named cursors of the coordinator's own partition, as {@code
 * "<topic> <topicId> <name>"} at {@code <segment>:<number>}. It therefore ends if that partition is
 * deleted, and is not part of any backup.
 *
 * @param coordinator the stored name of a partition of {@link TopicKind#CURSORS_TOPIC}
 * @param segment the segment that the cursor stays in
 * @param number the version of the metadata that began the delegation
 */
public record Delegation(String coordinator, Cursor cursor, int segment, long number) {

    /** The stored names of the partitions whose leaders coordinate cursors. */
    public static final List<String> COORDINATORS =
            IntStream.range(0, 3)
                    .mapToObj(index -> TopicName.ofPartition(TopicKind.CURSORS_TOPIC, index))
                    .toList();

    /** Identifies a named cursor in one incarnation of a partition. */
    public record Cursor(String topic, long topicId, String name) {
        public Cursor {
            Objects.requireNonNull(topic, "topic");
            Objects.requireNonNull(name, "name");
        }

        /** Returns the cursor of a partition with this name, whether or not it exists. */
        public static Cursor of(TopicMetadata topic, String name) {
            return new Cursor(topic.name(), topic.id(), name);
        }

        /** Returns the position that the metadata has, or empty if there is no such cursor. */
        public Optional<CursorPosition> checkpointIn(ClusterMetadata view) {
            return Optional.ofNullable(TopicCommands.topicWithId(view, topic, topicId))
                    .map(known -> known.namedCursors().get(name));
        }

        String key() {
            return topic + " " + topicId + " " + name;
        }
    }

    /** Returns the delegation of a cursor, or empty if the metadata has its exact position. */
    public static Optional<Delegation> of(ClusterMetadata view, Cursor cursor) {
        String key = cursor.key();
        for (String name : COORDINATORS) {
            TopicMetadata coordinator = view.topics().get(name);
            CursorPosition stored =
                    coordinator == null ? null : coordinator.namedCursors().get(key);
            if (stored != null) {
                return Optional.of(new Delegation(name, cursor, stored.segment(), stored.offset()));
            }
        }
        return Optional.empty();
    }

    /** Returns all delegations to a coordinator, including those whose topic was deleted. */
    public static List<Delegation> allTo(TopicMetadata coordinator) {
        var all = new ArrayList<Delegation>();
        for (var named : coordinator.namedCursors().entrySet()) {
            String[] words = named.getKey().split(" ", 3);
            var cursor = new Cursor(words[0], Long.parseLong(words[1]), words[2]);
            var stored = named.getValue();
            all.add(new Delegation(coordinator.name(), cursor, stored.segment(), stored.offset()));
        }
        return all;
    }

    /** Returns whether the coordinator can decide about a commit of this place. */
    public boolean covers(TopicMetadata topic, CursorPosition place) {
        return place.segment() <= segment && Cursors.exists(topic, place);
    }
}
