package io.walrus.it.data;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * An entry as TAKE returns it. These tests treat the wire as text, so every length and number must
 * be below 128, and every value must be ASCII.
 */
record Delivery(int segment, long offset, int deliveries, String value) {

    private static final int RECEIPT_BYTES = 16;

    /** Parses a reply to TAKE. */
    static List<Delivery> parse(String reply) {
        if (reply.equals("EMPTY")) {
            return List.of();
        }
        if (!reply.startsWith("OK ")) {
            throw new IllegalStateException("expected entries or EMPTY from TAKE, got " + reply);
        }
        ByteBuffer in = ByteBuffer.wrap(reply.split(" ", 3)[2].getBytes(US_ASCII));
        var taken = new ArrayList<Delivery>();
        while (in.hasRemaining()) {
            var value = new byte[Integer.reverseBytes(in.getInt()) - RECEIPT_BYTES];
            int segment = in.getInt();
            long offset = in.getLong();
            int deliveries = in.getInt();
            in.get(value);
            taken.add(new Delivery(segment, offset, deliveries, new String(value, US_ASCII)));
        }
        return Collections.unmodifiableList(taken);
    }

    /** Returns the next delivery of the same entry. */
    Delivery again() {
        return new Delivery(segment, offset, deliveries + 1, value);
    }

    /** Returns the 16-byte receipt with a reason, as one entry of a request. */
    String receipt(String reason) {
        ByteBuffer receipt =
                ByteBuffer.allocate(RECEIPT_BYTES)
                        .putInt(segment)
                        .putLong(offset)
                        .putInt(deliveries);
        return AcknowledgedEntries.withLength(new String(receipt.array(), US_ASCII) + reason);
    }
}
