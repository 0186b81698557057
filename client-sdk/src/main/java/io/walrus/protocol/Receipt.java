package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import java.nio.charset.StandardCharsets;

/**
 * Identifies one delivery of an entry that a worker took from a group.
 *
 * <pre>
 *  0          4          12            16
 *  | i32 BE   | i64 BE   | i32 BE      | UTF-8
 *  | segment  | offset   | deliveries  | why it is given back; may be empty
 * </pre>
 *
 * @param deliveries the number of times the entry has been delivered, including this delivery
 * @param why the reason for giving the entry back, which is recorded if it becomes a dead letter.
 *     It is truncated to {@value #WHY_CHARS_MAX} characters.
 */
public record Receipt(int segment, long offset, int deliveries, String why) {

    /** Its length without a reason, in bytes. */
    static final int BYTES = Integer.BYTES + Long.BYTES + Integer.BYTES;

    /** The maximum length of a reason, in characters. */
    public static final int WHY_CHARS_MAX = 200;

    /**
     * Creates a receipt.
     *
     * @throws IllegalArgumentException if the segment or the number of deliveries is less than 1,
     *     or the offset is negative
     */
    public Receipt {
        Range.segment(segment);
        Range.offset(offset);
        if (deliveries < 1) {
            throw new IllegalArgumentException("deliveries must be at least 1, got " + deliveries);
        }
        why = why.length() > WHY_CHARS_MAX ? why.substring(0, WHY_CHARS_MAX) : why;
    }

    /** Creates a receipt without a reason. */
    public Receipt(int segment, long offset, int deliveries) {
        this(segment, offset, deliveries, "");
    }

    /** Returns a copy of this receipt with the given reason. */
    public Receipt because(String reason) {
        return new Receipt(segment, offset, deliveries, reason);
    }

    /** Whether the bytes begin with a receipt. */
    static boolean isOne(Buffer bytes) {
        return bytes.length() >= BYTES
                && bytes.getInt(0) >= 1
                && bytes.getLong(Integer.BYTES) >= 0
                && bytes.getInt(Integer.BYTES + Long.BYTES) >= 1;
    }

    static Receipt read(Buffer bytes) {
        return numbersOf(bytes)
                .because(bytes.getString(BYTES, bytes.length(), StandardCharsets.UTF_8.name()));
    }

    private static Receipt numbersOf(Buffer bytes) {
        return new Receipt(
                bytes.getInt(0),
                bytes.getLong(Integer.BYTES),
                bytes.getInt(Integer.BYTES + Long.BYTES));
    }

    /** An upper bound for its size in a request, with the length in front. */
    int bytesMax() {
        return EntriesFormat.LENGTH_BYTES + BYTES + 3 * why.length();
    }

    /** Encodes this receipt, including its reason. */
    public Buffer write() {
        return head(why.length()).appendString(why);
    }

    private Buffer head(int more) {
        return Buffer.buffer(BYTES + more)
                .appendInt(segment)
                .appendLong(offset)
                .appendInt(deliveries);
    }

    /**
     * Encodes an entry for a TAKE reply: this receipt without its reason, followed by the payload.
     */
    public Buffer with(Buffer payload) {
        return head(payload.length()).appendBuffer(payload);
    }

    /**
     * Returns the receipt of an entry in a TAKE reply.
     *
     * @throws IllegalArgumentException if the entry does not start with a receipt
     */
    public static Receipt of(Buffer taken) {
        if (!isOne(taken)) {
            throw new IllegalArgumentException(
                    "an entry returned by TAKE must start with a %d-byte receipt, got %d bytes without one"
                            .formatted(BYTES, taken.length()));
        }
        return numbersOf(taken);
    }

    /** Returns the payload of an entry in a TAKE reply, as a slice of the entry. */
    public static Buffer payloadOf(Buffer taken) {
        return taken.slice(BYTES, taken.length());
    }
}
