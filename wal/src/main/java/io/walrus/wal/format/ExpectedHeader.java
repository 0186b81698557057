package io.walrus.wal.format;

import java.nio.ByteBuffer;
import java.util.BitSet;

/**
 * The fields of a header that are known before it is read. The headers of frames and of journal
 * records both end with their CRC32C, which covers the bytes before it and any body.
 */
public final class ExpectedHeader {

    /** Where a header with a body has the length of both. */
    public static final int LENGTH_AT = 4;

    private final ByteBuffer values;
    private final BitSet known = new BitSet();
    private final boolean hasBody;

    ExpectedHeader(int bytes, boolean hasBody) {
        this.values = LittleEndian.allocate(bytes);
        this.hasBody = hasBody;
    }

    ExpectedHeader withInt(int at, int value) {
        values.putInt(at, value);
        known.set(at, at + Integer.BYTES);
        return this;
    }

    ExpectedHeader withLong(int at, long value) {
        values.putLong(at, value);
        known.set(at, at + Long.BYTES);
        return this;
    }

    public int bytes() {
        return values.capacity();
    }

    public int crcAt() {
        return bytes() - Integer.BYTES;
    }

    public boolean hasBody() {
        return hasBody;
    }

    public boolean isKnown(int at) {
        return known.get(at);
    }

    /** Returns the number of bits in the known fields of a header that are not as expected. */
    public int wrongBitsIn(ByteBuffer header) {
        return known.stream()
                .map(at -> Integer.bitCount((header.get(at) ^ values.get(at)) & 0xff))
                .sum();
    }

    /** Whether a known byte is neither as expected nor zero. */
    public boolean hasForeignByte(ByteBuffer header) {
        return known.stream()
                .anyMatch(at -> header.get(at) != 0 && header.get(at) != values.get(at));
    }

    /** Sets the known fields of a header. */
    public void correct(ByteBuffer header) {
        known.stream().forEach(at -> header.put(at, values.get(at)));
    }
}
