package io.walrus.client;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The record in an entry that was read or taken. An entry that was appended as a plain payload is a
 * record with only a value. So is every entry from a node that is too old to return records, and
 * its topic offset and time are then -1.
 */
@SuppressWarnings("exports")
public sealed interface RecordEntry permits Entry, TakenEntry {

    /** Returns the number of the entry's partition, starting at 0. */
    int partition();

    /** Returns the entry's place in its partition. */
    Place place();

    /** Returns the record together with its topic offset and the time of its append. */
    StoredRecord stored();

    /** Returns the record as it was appended. */
    default TopicRecord record() {
        return stored().record();
    }

    /** Returns the record's key, or null if it has none. */
    default @Nullable Buffer key() {
        return record().key();
    }

    /** Returns the record's headers in order. */
    default List<TopicRecord.Header> headers() {
        return record().headers();
    }

    /** Returns the record's value. Unlike the payload, it can be null. */
    default @Nullable Buffer value() {
        return record().value();
    }

    /**
     * Returns the producer's timestamp in milliseconds since 1970, or the time of the append if the
     * producer set none.
     */
    default long timestampMillis() {
        return stored().timeMillis();
    }

    /**
     * Returns the entry's offset in its partition. It is {@link StoredRecord#NO_OFFSET} only if the
     * entry has no offset yet, because the read has skipped an earlier segment that is still being
     * sealed; {@link WalrusClient#topicOffset(String, Place)} finds it later.
     */
    default long topicOffset() {
        return stored().topicOffset();
    }
}
