package io.walrus.wal.catalog;

/**
 * What the catalogue knows of a stream.
 *
 * @param id never used for another stream, not even after this one is deleted
 * @param endOffset the exact end if it is sealed, else -1
 * @param startOffset first offset that was not truncated away
 * @param label the number that the log's owner gave the stream at its creation, or 0
 */
public record StreamRecord(
        long id, String name, boolean sealed, long endOffset, long startOffset, long label) {

    /** Creates the record of a stream without a label. */
    public StreamRecord(long id, String name, boolean sealed, long endOffset, long startOffset) {
        this(id, name, sealed, endOffset, startOffset, 0);
    }

    static StreamRecord fresh(long id, String name, long label) {
        return new StreamRecord(id, name, false, -1, 0, label);
    }

    StreamRecord sealedAt(long end) {
        return new StreamRecord(id, name, true, end, startOffset, label);
    }

    StreamRecord startingAt(long offset) {
        return new StreamRecord(id, name, sealed, endOffset, Math.max(startOffset, offset), label);
    }

    StreamRecord named(String other) {
        return new StreamRecord(id, other, sealed, endOffset, startOffset, label);
    }
}
