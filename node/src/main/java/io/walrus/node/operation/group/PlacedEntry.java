package io.walrus.node.operation.group;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.PlacedBatch;
import io.walrus.internal.WholeBatch;
import io.walrus.node.storage.format.Payloads;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.util.function.LongConsumer;

/**
 * An entry and its packed place, or a whole batch and that of its first entry. The entry stays
 * encoded, because most requests only copy it.
 *
 * @param stored an encoded {@link StoredRecord}, or a {@link PlacedBatch} in its place
 * @param key the {@link EntryKey} of a new entry in a group that is ordered by key, and otherwise
 *     {@link KeyQueues#NO_KEY}
 * @param count the number of entries, whose places are consecutive
 */
record PlacedEntry(long place, Buffer stored, int key, int count) {

    private static final int FLAGS_AT = StoredRecord.PREFIX_BYTES;

    PlacedEntry(long place, Buffer stored) {
        this(place, stored, KeyQueues.NO_KEY);
    }

    PlacedEntry(long place, Buffer stored, int key) {
        this(place, stored, key, PlacedBatch.isTakenBatch(stored) ? batchIn(stored).count() : 1);
    }

    boolean isBatch() {
        return PlacedBatch.isTakenBatch(stored);
    }

    WholeBatch batch() {
        return batchIn(stored);
    }

    private static WholeBatch batchIn(Buffer stored) {
        return PlacedBatch.readTaken(Payloads.viewOf(stored, 0).slice());
    }

    /** The place after the last entry. */
    long end() {
        return place + count;
    }

    void forEachPlace(LongConsumer action) {
        for (long next = place, end = end(); next < end; next++) {
            action.accept(next);
        }
    }

    TopicRecord record() {
        return StoredRecord.decode(stored).record();
    }

    long topicOffset() {
        return stored.getLong(Long.BYTES);
    }

    /** The value, as TAKE returns it. */
    Buffer payload() {
        return flags() == 0 ? stored.slice(FLAGS_AT + 1, stored.length()) : record().payload();
    }

    /** The size that counts towards the byte limit of a read: the payload or encoded record. */
    int bytes() {
        return stored.length() - FLAGS_AT - (flags() == 0 ? 1 : 0);
    }

    /** The time before which the entry must not be delivered, or {@link TopicRecord#NO_TIME}. */
    long notBeforeMillis() {
        return (flags() & RecordFormat.NOT_BEFORE) == 0 || isBatch()
                ? TopicRecord.NO_TIME
                : record().notBeforeMillis();
    }

    private int flags() {
        return stored.getByte(FLAGS_AT);
    }
}
