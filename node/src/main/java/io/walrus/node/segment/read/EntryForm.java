package io.walrus.node.segment.read;

import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.StoredRecord;

/** The bytes that a reader gets for each entry. */
public enum EntryForm {
    /** The payload, which for a record is its value. */
    PAYLOAD,
    /** The time of the append as a big-endian i64, followed by the payload. */
    TIMED,
    /** An encoded {@link StoredRecord}. */
    RECORD,
    /** An entry of the reply to a {@link PlacedRead}. */
    PLACED
}
