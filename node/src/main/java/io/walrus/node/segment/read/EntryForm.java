package io.walrus.node.segment.read;

import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.StoredRecord;
import java.nio.ByteBuffer;

/** The bytes that a reader gets for each entry. */
public enum EntryForm {
    /** The payload, which for a record is its value. */
    PAYLOAD,
    /** The time of the append as a big-endian i64, followed by the payload. */
    TIMED,
    /** An encoded {@link StoredRecord}. */
    RECORD,
    /** An entry of the reply to a {@link PlacedRead}. */
    PLACED;

    /** Room for any head, and for the flags of a record after it. */
    static final int HEAD_BYTES_MAX = Long.BYTES + StoredRecord.PREFIX_BYTES + 1;

    boolean hasTopicOffset() {
        return this == RECORD || this == PLACED;
    }

    /** Replaces the buffer's content with the fields that precede a payload or a record. */
    void putHead(ByteBuffer head, long offset, long appendedMillis, long topicOffset) {
        head.clear();
        if (this == PLACED) {
            head.putLong(offset);
        }
        if (this != PAYLOAD) {
            head.putLong(appendedMillis);
        }
        if (hasTopicOffset()) {
            head.putLong(topicOffset);
        }
    }
}
