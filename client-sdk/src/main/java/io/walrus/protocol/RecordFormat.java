package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.TopicRecord.Header;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The encoding of a {@link TopicRecord}, which is the same on the wire and on disk.
 *
 * <pre>
 * u8 flags         1: timestamp, 2: not-before time, 4: key, 8: headers, 16: the value is null
 * i64 timestamp    if flagged; big-endian, milliseconds since 1970
 * i64 not before   if flagged
 * varint n, key    if flagged; n bytes
 * varint count     if flagged; then for each header: varint n, n bytes of name in UTF-8,
 *                  varint m, and m - 1 bytes of value (m = 0: null)
 * value            all remaining bytes
 * </pre>
 *
 * A varint is an unsigned LEB128 number below 2^31.
 */
public final class RecordFormat {

    /** The flag of a record with a producer timestamp. */
    public static final int TIMESTAMP = 1;

    /** The flag of a record with a not-before time. */
    public static final int NOT_BEFORE = 2;

    /** The flag of a record with a key. */
    public static final int KEY = 4;

    /** The flag of a record with headers. */
    public static final int HEADERS = 8;

    /** The flag of a record whose value is null. */
    public static final int NULL_VALUE = 16;

    /**
     * The maximum number of headers of a new record, which is more than fit into 1 MiB. A decoded
     * header takes about fifty times the memory of an empty encoded one.
     */
    public static final int HEADERS_MAX = 1 << 19;

    private static final int ALL_FLAGS = 31;
    private static final int VARINT_BYTES_MAX = 5;

    private RecordFormat() {}

    /** Encodes a record. */
    public static Buffer encode(TopicRecord record) {
        Buffer key = record.key();
        Buffer value = record.value();
        int flags = flagsOf(record);
        Buffer out = Buffer.buffer(expectedBytes(record, flags)).appendByte((byte) flags);
        if (record.timestampMillis() != TopicRecord.NO_TIME) {
            out.appendLong(record.timestampMillis());
        }
        if (record.notBeforeMillis() != TopicRecord.NO_TIME) {
            out.appendLong(record.notBeforeMillis());
        }
        if (key != null) {
            appendVarint(out, key.length()).appendBuffer(key);
        }
        if (!record.headers().isEmpty()) {
            appendVarint(out, record.headers().size());
            record.headers().forEach(header -> appendHeader(out, header));
        }
        return value == null ? out : out.appendBuffer(value);
    }

    /** It is enough unless a header's name has characters outside ASCII. */
    private static int expectedBytes(TopicRecord record, int flags) {
        int bytes = 1 + Integer.bitCount(flags & (TIMESTAMP | NOT_BEFORE)) * Long.BYTES;
        bytes += (flags & KEY) == 0 ? 0 : VARINT_BYTES_MAX + lengthOf(record.key());
        if ((flags & HEADERS) != 0) {
            bytes += VARINT_BYTES_MAX;
            for (Header header : record.headers()) {
                bytes += 2 * VARINT_BYTES_MAX + header.name().length() + lengthOf(header.value());
            }
        }
        return bytes + lengthOf(record.value());
    }

    private static int lengthOf(@Nullable Buffer bytes) {
        return bytes == null ? 0 : bytes.length();
    }

    /**
     * Decodes a record, whose buffers are slices of the given one.
     *
     * @throws IllegalArgumentException if the bytes are not a record
     */
    public static TopicRecord decode(Buffer encoded) {
        return decode(encoded, Integer.MAX_VALUE);
    }

    /** Like {@link #decode(Buffer)}, but also refuses a record with more headers than this. */
    public static TopicRecord decode(Buffer encoded, int headersMax) {
        var in = new Reader(encoded);
        int flags = in.flags();
        long timestamp = (flags & TIMESTAMP) == 0 ? TopicRecord.NO_TIME : in.time();
        long notBefore = (flags & NOT_BEFORE) == 0 ? TopicRecord.NO_TIME : in.time();
        Buffer key = (flags & KEY) == 0 ? null : in.bytes(in.varint());
        int count = in.headerCount(flags, headersMax);
        List<Header> headers = count == 0 ? List.of() : new ArrayList<>();
        for (int left = count; left > 0; left--) {
            String name = in.bytes(in.varint()).toString(StandardCharsets.UTF_8);
            int length = in.varint();
            headers.add(new Header(name, length == 0 ? null : in.bytes(length - 1)));
        }
        int valueBytes = in.valueBytes(flags);
        Buffer value = (flags & NULL_VALUE) == 0 ? in.bytes(valueBytes) : null;
        return new TopicRecord(key, headers, timestamp, notBefore, value);
    }

    /** Throws where {@link #decode} would, or if there are too many headers, but builds nothing. */
    static void check(List<Buffer> records) {
        for (int i = 0; i < records.size(); i++) {
            check(records.get(i));
        }
    }

    private static void check(Buffer encoded) {
        var in = new Reader(encoded);
        int flags = in.flags();
        for (int left = Integer.bitCount(flags & (TIMESTAMP | NOT_BEFORE)); left > 0; left--) {
            in.time();
        }
        if ((flags & KEY) != 0) {
            in.skip(in.varint());
        }
        for (int left = in.headerCount(flags, HEADERS_MAX); left > 0; left--) {
            in.skip(in.varint());
            in.skip(Math.max(0, in.varint() - 1));
        }
        in.valueBytes(flags);
    }

    /**
     * Returns the index at which the value starts in a well-formed record, without decoding it.
     *
     * @param start the index of the record's flags
     */
    public static int valueStart(ByteBuffer bytes, int start) {
        int flags = bytes.get(start);
        int at = (flags & KEY) != 0 ? keyEnd(bytes, start) : timesEnd(bytes, start);
        if ((flags & HEADERS) != 0) {
            int count = varintAt(bytes, at);
            at = varintEnd(bytes, at);
            for (int i = 0; i < count; i++) {
                at = varintEnd(bytes, at) + varintAt(bytes, at);
                at = varintEnd(bytes, at) + Math.max(0, varintAt(bytes, at) - 1);
            }
        }
        return at;
    }

    /** Like {@link #valueStart}, for the first byte of the key. The record must have a key. */
    public static int keyStart(ByteBuffer bytes, int start) {
        return varintEnd(bytes, timesEnd(bytes, start));
    }

    /** Like {@link #keyStart}, for the index after the key. */
    public static int keyEnd(ByteBuffer bytes, int start) {
        return keyStart(bytes, start) + varintAt(bytes, timesEnd(bytes, start));
    }

    private static int timesEnd(ByteBuffer bytes, int start) {
        return start
                + 1
                + Integer.bitCount(bytes.get(start) & (TIMESTAMP | NOT_BEFORE)) * Long.BYTES;
    }

    /** Returns the time at an index of an encoded record, whatever the buffer's byte order. */
    public static long timeAt(ByteBuffer bytes, int at) {
        long raw = bytes.getLong(at);
        return bytes.order().equals(ByteOrder.BIG_ENDIAN) ? raw : Long.reverseBytes(raw);
    }

    private static int varintAt(ByteBuffer bytes, int start) {
        int value = 0;
        for (int at = varintEnd(bytes, start) - 1; at >= start; at--) {
            value = (value << 7) | (bytes.get(at) & 0x7f);
        }
        return value;
    }

    private static int varintEnd(ByteBuffer bytes, int start) {
        int at = start;
        while (bytes.get(at) < 0) {
            at++;
        }
        return at + 1;
    }

    private static int flagsOf(TopicRecord record) {
        return (record.timestampMillis() == TopicRecord.NO_TIME ? 0 : TIMESTAMP)
                | (record.notBeforeMillis() == TopicRecord.NO_TIME ? 0 : NOT_BEFORE)
                | (record.key() == null ? 0 : KEY)
                | (record.headers().isEmpty() ? 0 : HEADERS)
                | (record.value() == null ? NULL_VALUE : 0);
    }

    private static void appendHeader(Buffer out, Header header) {
        byte[] name = header.name().getBytes(StandardCharsets.UTF_8);
        appendVarint(out, name.length).appendBytes(name);
        Buffer value = header.value();
        if (value == null) {
            appendVarint(out, 0);
        } else {
            appendVarint(out, value.length() + 1).appendBuffer(value);
        }
    }

    private static Buffer appendVarint(Buffer out, int value) {
        int rest = value;
        while (rest > 0x7f) {
            out.appendByte((byte) (rest | 0x80));
            rest >>>= 7;
        }
        return out.appendByte((byte) rest);
    }

    private static IllegalArgumentException malformed(String why) {
        return new IllegalArgumentException("an entry is not an encoded record: " + why);
    }

    /** Reads the parts of a record in order, and checks each length before it is used. */
    private static final class Reader {
        private final Buffer encoded;
        private int at;

        Reader(Buffer encoded) {
            this.encoded = encoded;
        }

        int flags() {
            int flags = encoded.getUnsignedByte(skip(1));
            if (flags > ALL_FLAGS) {
                throw malformed("expected flags from 0 to " + ALL_FLAGS + ", found " + flags);
            }
            return flags;
        }

        long time() {
            long millis = encoded.getLong(skip(Long.BYTES));
            if (millis < 0) {
                throw malformed("expected a time in 1970 or later, found " + millis);
            }
            return millis;
        }

        int varint() {
            long value = 0;
            for (int shift = 0; shift < Integer.SIZE; shift += 7) {
                byte next = encoded.getByte(skip(1));
                value |= (next & 0x7fL) << shift;
                if (next >= 0 && value <= Integer.MAX_VALUE) {
                    return (int) value;
                } else if (next >= 0) {
                    break;
                }
            }
            throw malformed("the length before byte " + at + " is not below 2^31");
        }

        int headerCount(int flags, int countMax) {
            int count = (flags & HEADERS) == 0 ? 0 : varint();
            if (count > countMax) {
                throw malformed("expected at most " + countMax + " headers, found " + count);
            }
            return count;
        }

        int valueBytes(int flags) {
            int length = encoded.length() - at;
            if ((flags & NULL_VALUE) != 0 && length > 0) {
                throw malformed("its value is flagged as null, but has " + length + " bytes");
            }
            return length;
        }

        Buffer bytes(int length) {
            int start = skip(length);
            return encoded.slice(start, start + length);
        }

        private int skip(int length) {
            if (length > encoded.length() - at) {
                throw malformed(
                        "expected %d more bytes after byte %d, found %d"
                                .formatted(length, at, encoded.length() - at));
            }
            at += length;
            return at - length;
        }
    }
}
