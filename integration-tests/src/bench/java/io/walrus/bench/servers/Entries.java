package io.walrus.bench.servers;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Random;

/** A request to append an entry, in which only the entry's number changes. */
final class Entries {
    private final byte[] request;
    private final ByteBuffer numbers;
    private final int entryAt;

    Entries(byte[] head, int entryBytes, String tail) {
        byte[] end = tail.getBytes(StandardCharsets.US_ASCII);
        byte[] entry = new byte[entryBytes];
        new Random(7).nextBytes(entry);
        numbers =
                ByteBuffer.allocate(head.length + entryBytes + end.length)
                        .put(head)
                        .put(entry)
                        .put(end);
        request = numbers.array();
        entryAt = head.length;
    }

    Entries(String head, int entryBytes, String tail) {
        this(head.getBytes(StandardCharsets.US_ASCII), entryBytes, tail);
    }

    void put(long number, Wire wire) {
        numbers.putLong(entryAt, number);
        wire.put(request);
    }
}
