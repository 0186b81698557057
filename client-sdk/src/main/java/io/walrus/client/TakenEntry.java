package io.walrus.client;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Receipt;
import java.util.Objects;

/**
 * An entry that a worker has taken from a group, for a time.
 *
 * <p>The ids keep a late acknowledgement from completing an unrelated entry after the topic or the
 * group was deleted and created again. They are 0 if the server does not report them, and {@link
 * #equals} ignores them.
 *
 * @param place where it is in its topic
 * @param deliveries how often it was delivered, this time included, from 1
 * @param payload its bytes, not to be written to
 * @param topicId the id of its topic
 * @param groupId the id of the group that delivered it
 */
public record TakenEntry(Place place, int deliveries, Buffer payload, long topicId, long groupId) {

    /** An entry without ids, which is acknowledged in whichever group has the name. */
    public TakenEntry(Place place, int deliveries, Buffer payload) {
        this(place, deliveries, payload, 0, 0);
    }

    static TakenEntry of(Buffer taken, Incarnation ids) {
        Receipt receipt = Receipt.of(taken);
        return new TakenEntry(
                new Place(receipt.segment(), receipt.offset()),
                receipt.deliveries(),
                Receipt.payloadOf(taken),
                ids.topicId(),
                ids.groupId());
    }

    Receipt receipt() {
        return new Receipt(place.segment(), place.offset(), deliveries);
    }

    Incarnation incarnation() {
        return new Incarnation(topicId, groupId);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof TakenEntry entry
                && Objects.equals(place, entry.place)
                && deliveries == entry.deliveries
                && Objects.equals(payload, entry.payload);
    }

    @Override
    public int hashCode() {
        return 31 * Objects.hashCode(place) + deliveries;
    }

    @Override
    public String toString() {
        return "entry %s, delivery %d (%d bytes)".formatted(place, deliveries, payload.length());
    }
}
