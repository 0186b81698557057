package io.walrus.client;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.util.Objects;
import java.util.Optional;

/**
 * An entry that reached a group's delivery limit or was rejected, as it is stored in the
 * dead-letter topic. The format is one line of JSON, a line feed, and the original payload.
 *
 * <pre>
 * {"topic":"orders","topicId":12,"group":"billing","groupId":13,"segment":1,"offset":17,"deliveries":5,"why":"card refused"}
 * </pre>
 *
 * @param topic the name of the source topic, or a name such as {@code orders@2} for a partition
 *     after the first
 * @param topicId the id of the source topic, which distinguishes it from a later topic with the
 *     same name
 * @param group the name of the group whose workers could not process the entry
 * @param groupId the id of that group, or 0 if the letter does not record it
 * @param segment the entry's segment in the source topic
 * @param offset the entry's offset in that segment
 * @param deliveries the number of times the entry was delivered
 * @param why the reason that the last worker gave, or a note that its hold expired
 * @param payload the original payload
 */
@SuppressWarnings("exports")
public record DeadLetter(
        String topic,
        long topicId,
        String group,
        long groupId,
        int segment,
        long offset,
        int deliveries,
        String why,
        Buffer payload) {

    /** Encodes this dead letter as an entry for the dead-letter topic. */
    public Buffer write() {
        return new HeadLine(head(), payload).write();
    }

    /**
     * Encodes this dead letter as a record with the key, headers and timestamp of the original, and
     * notes whether the original's value was null.
     */
    public TopicRecord write(TopicRecord original) {
        return write(original, StoredRecord.NO_OFFSET);
    }

    /**
     * Like {@link #write(TopicRecord)}, but also notes the original's topic offset if it has one.
     */
    public TopicRecord write(TopicRecord original, long topicOffset) {
        JsonObject head = head();
        if (topicOffset != StoredRecord.NO_OFFSET) {
            head.put("topicOffset", topicOffset);
        }
        if (original.value() == null) {
            head.put("nullValue", true);
        }
        return new TopicRecord(
                original.key(),
                original.headers(),
                original.timestampMillis(),
                TopicRecord.NO_TIME,
                new HeadLine(head, payload).write());
    }

    /**
     * Returns the record that a dead letter preserves, or an empty result if the entry is not a
     * dead letter.
     */
    public static Optional<TopicRecord> originalOf(TopicRecord letter) {
        return HeadLine.of(letter.payload())
                .filter(line -> of(line).isPresent())
                .map(
                        line ->
                                letter.withValue(
                                        Boolean.TRUE.equals(line.head().getValue("nullValue"))
                                                ? null
                                                : line.body()));
    }

    /**
     * Returns the topic offset of the record that a dead letter preserves, or {@link
     * StoredRecord#NO_OFFSET} if the letter does not record it.
     */
    public static long topicOffsetOf(TopicRecord letter) {
        Object noted =
                HeadLine.of(letter.payload())
                        .map(line -> line.head().getValue("topicOffset"))
                        .orElse(null);
        return noted instanceof Number offset && offset.longValue() >= 0
                ? offset.longValue()
                : StoredRecord.NO_OFFSET;
    }

    private JsonObject head() {
        return new JsonObject()
                .put("topic", topic)
                .put("topicId", topicId)
                .put("group", group)
                .put("groupId", groupId)
                .put("segment", segment)
                .put("offset", offset)
                .put("deliveries", deliveries)
                .put("why", why);
    }

    /** Decodes a dead letter, or returns an empty result if the entry does not have this format. */
    public static Optional<DeadLetter> read(Buffer entry) {
        return HeadLine.of(entry).flatMap(DeadLetter::of);
    }

    private static Optional<DeadLetter> of(HeadLine line) {
        JsonObject head = line.head();
        try {
            return Optional.of(
                    new DeadLetter(
                            head.getString("topic", ""),
                            number(head, "topicId"),
                            head.getString("group", ""),
                            number(head, "groupId"),
                            (int) number(head, "segment"),
                            number(head, "offset"),
                            (int) number(head, "deliveries"),
                            head.getString("why", ""),
                            line.body()));
        } catch (ClassCastException | NumberFormatException other) {
            return Optional.empty();
        }
    }

    /** Up to 0.4.0, the application's mapper could write numbers as strings. */
    private static long number(JsonObject head, String key) {
        return head.getValue(key) instanceof String digits
                ? Long.parseLong(digits)
                : Objects.requireNonNullElse(head.getLong(key), 0L);
    }

    @Override
    public String toString() {
        return "dead letter of %s, group %s, %s:%s (%s bytes)"
                .formatted(topic, group, segment, offset, payload.length());
    }
}
