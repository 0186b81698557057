package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import java.nio.charset.StandardCharsets;

/**
 * What a worker shows for an entry that it took from a group.
 *
 * <pre>
 *  0          4          12            16
 *  | i32 BE   | i64 BE   | i32 BE      | UTF-8
 *  | segment  | offset   | deliveries  | why it is given back; may be empty
 * </pre>
 *
 * @param deliveries how often the entry was delivered, this time included, from 1
 * @param why the reason for giving it back, for the dead letter that it may become; cut after
 *     {@value #WHY_CHARS_MAX} characters
 */
public record Receipt(int segment, long offset, int deliveries, String why) {

    /** Its length without a reason, in bytes. */
    static final int BYTES = Integer.BYTES + Long.BYTES + Integer.BYTES;

    /** The longest reason. */
    public static final int WHY_CHARS_MAX = 200;

    /** With the longest reason and the length in front, in bytes. */
    static final int BYTES_MAX = EntriesFormat.LENGTH_BYTES + BYTES + 3 * WHY_CHARS_MAX;

    /** Checks the numbers. */
    public Receipt {
        Range.segment(segment);
        Range.offset(offset);
        if (deliveries < 1) {
            throw new IllegalArgumentException("deliveries must be at least 1, got " + deliveries);
        }
        why = why.length() > WHY_CHARS_MAX ? why.substring(0, WHY_CHARS_MAX) : why;
    }

    /** A receipt without a reason. */
    public Receipt(int segment, long offset, int deliveries) {
        this(segment, offset, deliveries, "");
    }

    /** The same with a reason. */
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

    /** Its bytes. */
    public Buffer write() {
        return head(why.length()).appendString(why);
    }

    private Buffer head(int more) {
        return Buffer.buffer(BYTES + more)
                .appendInt(segment)
                .appendLong(offset)
                .appendInt(deliveries);
    }

    /** An entry of the reply to TAKE: the receipt, and the payload behind it. */
    public Buffer with(Buffer payload) {
        return head(payload.length()).appendBuffer(payload);
    }

    /**
     * The receipt of an entry of the reply to TAKE.
     *
     * @throws IllegalArgumentException if the bytes do not begin with one
     */
    public static Receipt of(Buffer taken) {
        if (!isOne(taken)) {
            throw new IllegalArgumentException(
                    "an entry returned by TAKE must start with a %d-byte receipt, got %d bytes without one"
                            .formatted(BYTES, taken.length()));
        }
        return numbersOf(taken);
    }

    /** The payload of an entry of the reply to TAKE; a view of the same bytes. */
    public static Buffer payloadOf(Buffer taken) {
        return taken.slice(BYTES, taken.length());
    }
}
