package io.walrus.client;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.StoredRecord;
import java.util.Objects;

/**
 * An entry that a worker has taken from a group and holds for a limited time.
 *
 * <p>The ids prevent a late acknowledgement from completing an unrelated entry after the topic or
 * the group was deleted and created again. They are 0 if the server does not report them, and
 * {@link #equals} ignores them and {@code stored}.
 *
 * @param place the entry's place in its partition
 * @param deliveries the number of times the entry has been delivered, including this delivery
 * @param payload the entry's bytes, which must not be modified
 * @param topicId the id of the entry's topic
 * @param groupId the id of the group that delivered the entry
 * @param partition the number of the entry's partition
 * @param stored the record whose value is the payload
 */
public record TakenEntry(
        Place place,
        int deliveries,
        Buffer payload,
        long topicId,
        long groupId,
        int partition,
        StoredRecord stored)
        implements RecordEntry {

    /** Creates an entry of partition 0 that has only a payload. */
    public TakenEntry(Place place, int deliveries, Buffer payload, long topicId, long groupId) {
        this(place, deliveries, payload, topicId, groupId, 0, Entry.plain(payload));
    }

    /**
     * Creates an entry without ids. Acknowledging it applies to whichever group currently has the
     * name.
     */
    public TakenEntry(Place place, int deliveries, Buffer payload) {
        this(place, deliveries, payload, 0, 0);
    }

    /** Decodes an entry of a reply to TAKER, or to TAKE if {@code isRecord} is false. */
    static TakenEntry of(Buffer taken, boolean isRecord, int partition, Incarnation ids) {
        Receipt receipt = Receipt.of(taken);
        Buffer rest = Receipt.payloadOf(taken);
        StoredRecord stored = isRecord ? Entry.decode(rest) : Entry.plain(rest);
        return new TakenEntry(
                new Place(receipt.segment(), receipt.offset()),
                receipt.deliveries(),
                stored.record().payload(),
                ids.topicId(),
                ids.groupId(),
                partition,
                stored);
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
                && partition == entry.partition
                && deliveries == entry.deliveries
                && Objects.equals(payload, entry.payload);
    }

    @Override
    public int hashCode() {
        return 31 * Objects.hashCode(place) + deliveries;
    }

    @Override
    public String toString() {
        return "entry %s%s, delivery %d (%d bytes)"
                .formatted(
                        place,
                        partition == 0 ? "" : " of partition " + partition,
                        deliveries,
                        payload.length());
    }
}
