package io.walrus.node.storage.format;

import java.nio.ByteBuffer;

/** The hash of a record key. Stored indexes contain it, so it must never change. */
public final class RecordKeyHash {
    private RecordKeyHash() {}

    /** Returns the 64-bit FNV-1a hash of the bytes {@code [start, end)}. */
    public static long of(ByteBuffer bytes, int start, int end) {
        long hash = 0xcbf29ce484222325L;
        for (int at = start; at < end; at++) {
            hash = (hash ^ (bytes.get(at) & 0xff)) * 0x100000001b3L;
        }
        return hash;
    }
}
