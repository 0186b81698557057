package io.walrus.node.group;

import io.vertx.core.json.JsonObject;
import io.walrus.protocol.Reply;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * How a group stands.
 *
 * @param topic the name of the topic, or of the partition if the topic has several
 * @param waiting entries that no worker has: new ones, and those that were given back
 * @param blocked of these, known ones that come after others of their key
 * @param delayed of the waiting entries, known ones whose not-before time is in the future
 * @param taken entries that workers have
 * @param overdue entries whose worker's time is up
 * @param redelivered entries not done that were delivered more than once
 * @param deadLetters entries that became dead letters and were neither sent back nor acknowledged
 * @param missed entries that were removed by retention, or lost, before a worker finished them
 * @param oldestMillis the age of the oldest entry that is neither done nor delayed; 0 if there is
 *     none
 * @param segment with {@code offset} the place of the first entry that is not done
 * @param byKey whether an entry comes after those before it with the same key
 * @param lastTakeMillis how long ago a worker asked for entries; null if none has asked this
 *     coordinator
 * @param lastAckMillis how long ago a worker acknowledged entries; null if none has
 */
public record GroupReport(
        String topic,
        String group,
        long waiting,
        long blocked,
        long delayed,
        long taken,
        long overdue,
        long redelivered,
        long deadLetters,
        long missed,
        long oldestMillis,
        int segment,
        long offset,
        int maxDeliveries,
        String deadLetterTopic,
        boolean byKey,
        @Nullable Long lastTakeMillis,
        @Nullable Long lastAckMillis) {

    /**
     * The reply to GROUP.
     *
     * @param start the packed place that was requested when the group was created, if it is known
     */
    Reply toReply(GroupOfTopic ids, OptionalLong start) {
        JsonObject json = toJson().put("topic_id", ids.topic().id()).put("group_id", ids.id());
        if (lastTakeMillis != null) {
            json.put("last_take_millis", lastTakeMillis);
        }
        if (lastAckMillis != null) {
            json.put("last_ack_millis", lastAckMillis);
        }
        start.ifPresent(
                place ->
                        json.put("start_segment", PackedPlace.segment(place))
                                .put("start_offset", PackedPlace.offset(place)));
        return new Reply.Json(json.encode());
    }

    private JsonObject toJson() {
        return new JsonObject()
                .put("topic", topic)
                .put("group", group)
                .put("waiting", waiting)
                .put("blocked", blocked)
                .put("delayed", delayed)
                .put("taken", taken)
                .put("overdue", overdue)
                .put("redelivered", redelivered)
                .put("dead_letters", deadLetters)
                .put("missed", missed)
                .put("oldest_millis", oldestMillis)
                .put("segment", segment)
                .put("offset", offset)
                .put("max_deliveries", maxDeliveries)
                .put("dead_letter_topic", deadLetterTopic)
                .put("by_key", byKey);
    }
}
