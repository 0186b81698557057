package io.walrus.node.operation.transaction;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.walrus.node.storage.format.StoredTopic;
import org.jspecify.annotations.Nullable;

/**
 * A topic that gets a transaction's marker, or a named cursor that its commit moves.
 *
 * @param topic a partition, or the internal topic of a group or of Kafka's offsets
 * @param cursor null unless a cursor of the partition is meant
 */
public record Participant(
        StoredTopic topic, @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Cursor cursor) {

    /** A cursor's target is a topic offset, because compaction may renumber places meanwhile. */
    public record Cursor(String name, long offset) {}

    public static Participant of(StoredTopic topic) {
        return new Participant(topic, null);
    }

    /** Identifies the participant, whatever a cursor's target is. */
    Participant key() {
        return cursor == null ? this : new Participant(topic, new Cursor(cursor.name(), 0));
    }

    Participant furthest(Participant other) {
        return cursor != null && other.cursor != null && other.cursor.offset() > cursor.offset()
                ? other
                : this;
    }
}
