package io.walrus.client;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.util.Optional;

/**
 * An entry that a group gave up, as it stands in the topic of dead letters: one line of JSON, a
 * line feed, and the payload byte for byte.
 *
 * <pre>
 * {"topic":"orders","topicId":12,"group":"billing","groupId":13,"segment":1,"offset":17,"deliveries":5,"why":"card refused"}
 * </pre>
 *
 * @param topic where it came from
 * @param topicId tells this topic from a later one of the same name
 * @param group the group whose workers could not finish it
 * @param groupId tells this group from a later one of the same name; 0 if the letter has none
 * @param segment with {@code offset} its place in the topic
 * @param deliveries how often it was delivered
 * @param why what the last worker said, or that its time was up
 */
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

    /** The entry for the topic of dead letters. */
    public Buffer write() {
        var head =
                new JsonObject()
                        .put("topic", topic)
                        .put("topicId", topicId)
                        .put("group", group)
                        .put("groupId", groupId)
                        .put("segment", segment)
                        .put("offset", offset)
                        .put("deliveries", deliveries)
                        .put("why", why);
        return new HeadLine(head, payload).write();
    }

    /** Empty if the entry is no dead letter. */
    public static Optional<DeadLetter> read(Buffer entry) {
        return HeadLine.of(entry).flatMap(DeadLetter::of);
    }

    private static Optional<DeadLetter> of(HeadLine line) {
        JsonObject head = line.head();
        try {
            return Optional.of(
                    new DeadLetter(
                            head.getString("topic", ""),
                            head.getLong("topicId", 0L),
                            head.getString("group", ""),
                            head.getLong("groupId", 0L),
                            head.getInteger("segment", 0),
                            head.getLong("offset", 0L),
                            head.getInteger("deliveries", 0),
                            head.getString("why", ""),
                            line.body()));
        } catch (ClassCastException other) {
            return Optional.empty();
        }
    }

    @Override
    public String toString() {
        return "dead letter of %s, group %s, %d:%d (%d bytes)"
                .formatted(topic, group, segment, offset, payload.length());
    }
}
