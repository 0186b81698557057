package io.walrus.internal;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Command;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.util.ArrayList;
import java.util.List;

/**
 * The reply to READKEY. It is a batch whose place consists of the records' segment and the next
 * topic offset. Its first entry is this header:
 *
 * <pre>
 * 0              8                   16          17
 * | i64 topic id | i64 scanned bytes | u8 at end | u8 gap |     big-endian
 * </pre>
 *
 * <p>In the reply to HISTORY, the header continues with the i32 segment of each record.
 *
 * @param segments empty if all records are in {@code segment}
 * @param records as in the reply to a {@link PlacedRead}
 * @param nextOffset the topic offset at which the scan has stopped
 * @param isAtEnd whether that is the end of the partition, or the start of an open transaction
 */
public record KeyPage(
        long topicId,
        int segment,
        List<Buffer> records,
        long nextOffset,
        long scannedBytes,
        boolean isAtEnd,
        Gap gap,
        List<Integer> segments) {

    /** One request scans at most this much, and the rest of the entry that reaches the limit. */
    public static final int SCANNED_BYTES_MAX = 1 << 20;

    private static final int HEADER_BYTES = 18;

    /** Why records may be missing at the requested offset. */
    public enum Gap {
        NONE,
        /** Retention or a trim has removed everything before the next offset. */
        REMOVED,
        /** An operator has given entries up, which may never have had offsets. */
        LOST;

        private static final List<Gap> BY_CODE = List.of(NONE, REMOVED, LOST);
    }

    /** Creates a page of one segment. */
    public KeyPage(
            long topicId,
            int segment,
            List<Buffer> records,
            long nextOffset,
            long scannedBytes,
            boolean isAtEnd,
            Gap gap) {
        this(topicId, segment, records, nextOffset, scannedBytes, isAtEnd, gap, List.of());
    }

    public static boolean isReplyTo(Command request) {
        return request.verb() == Verb.READKEY || request.verb() == Verb.HISTORY;
    }

    /** Returns the segment of the record at this index. */
    public int segmentOf(int index) {
        return index < segments.size() ? segments.get(index) : segment;
    }

    /**
     * Decodes a reply.
     *
     * @throws IllegalArgumentException if it is malformed
     */
    public static KeyPage of(Reply reply) {
        if (!(reply instanceof Reply.Batch batch)
                || batch.entries().isEmpty()
                || batch.entries().get(0).length() < HEADER_BYTES) {
            throw new IllegalArgumentException(
                    "expected a batch that starts with a header of " + HEADER_BYTES + " bytes");
        }
        Buffer header = batch.entries().get(0);
        int gap = header.getUnsignedByte(17);
        var segments = new ArrayList<Integer>();
        for (int at = HEADER_BYTES; at + Integer.BYTES <= header.length(); at += Integer.BYTES) {
            segments.add(header.getInt(at));
        }
        return new KeyPage(
                header.getLong(0),
                batch.nextSegment(),
                PlacedRead.recordsIn(batch),
                batch.nextOffset(),
                header.getLong(8),
                header.getByte(16) != 0,
                gap < Gap.BY_CODE.size() ? Gap.BY_CODE.get(gap) : Gap.LOST,
                segments);
    }

    public Reply toReply() {
        var entries = new ArrayList<Buffer>(1 + records.size());
        entries.add(
                Buffer.buffer(HEADER_BYTES)
                        .appendLong(topicId)
                        .appendLong(scannedBytes)
                        .appendByte((byte) (isAtEnd ? 1 : 0))
                        .appendByte((byte) Gap.BY_CODE.indexOf(gap)));
        segments.forEach(entries.get(0)::appendInt);
        entries.addAll(records);
        return new Reply.Batch(segment, nextOffset, entries);
    }

    /** Explains the gap of a page that was requested at this offset. */
    public String describeGap(String partition, long fromOffset) {
        String cause =
                gap == Gap.REMOVED
                        ? "before offset " + nextOffset + " were removed by retention or a trim"
                        : "were lost at offset " + fromOffset + " and given up";
        return "the key's history may be incomplete, because entries of " + partition + " " + cause;
    }
}
