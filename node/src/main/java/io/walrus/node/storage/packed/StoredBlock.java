package io.walrus.node.storage.packed;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.storage.format.VarBytes;
import io.walrus.wal.WalException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import java.util.zip.DataFormatException;

/**
 * One entry of a packed segment's stream, as it is stored and copied. The stream consists of a
 * header, any number of {@link PackedBlock blocks of entries}, and an {@link PackedIndex index}.
 *
 * <pre>
 * | u8 kind | u8 codec | section | section | ...       kind 1: header, 2: entries, 3: index
 *                                                      codec 1: zlib, 2: zstd
 * section: | i32 length | i32 stored length | i32 CRC32C | stored bytes |       big-endian
 * </pre>
 *
 * Each section is compressed on its own, unless its two lengths are equal. The checksum covers the
 * uncompressed bytes. The header has one section with two {@link VarBytes} numbers: the format
 * version, which is 1, and the segment's range of offsets.
 */
public final class StoredBlock {

    static final byte HEADER = 1;
    public static final byte ENTRIES = 2;
    static final byte INDEX = 3;

    /** More than the largest entry. It bounds what a malformed block can make a reader allocate. */
    static final int SECTION_BYTES_MAX = 65 << 20;

    private static final int VERSION = 1;
    private static final int HEAD_BYTES = 2;
    private static final int SECTION_HEAD_BYTES = 12;

    private final ByteBuffer bytes;

    /** The position of each section. */
    private final List<Integer> sections = new ArrayList<>();

    /** Takes over the array. Like the other methods, it reports malformed bytes as damage. */
    StoredBlock(byte[] stored) {
        bytes = ByteBuffer.wrap(stored);
        int at = HEAD_BYTES;
        while (stored.length - at >= SECTION_HEAD_BYTES) {
            int length = bytes.getInt(at);
            int storedLength = bytes.getInt(at + Integer.BYTES);
            if (storedLength < 0 || storedLength > length || length > SECTION_BYTES_MAX) {
                break;
            }
            sections.add(at);
            at += SECTION_HEAD_BYTES + storedLength;
        }
        if (at != stored.length) {
            throw damaged("expected %d bytes of sections, found %d".formatted(stored.length, at));
        }
    }

    public static StoredBlock copyOf(ByteBuffer stored) {
        var bytes = new byte[stored.remaining()];
        stored.get(stored.position(), bytes);
        return new StoredBlock(bytes);
    }

    static StoredBlock of(byte kind, BlockCodec codec, List<byte[]> sections) {
        var stored = new ArrayList<byte[]>();
        int length = HEAD_BYTES;
        for (byte[] section : sections) {
            byte[] compressed = kind == HEADER ? section : codec.compress(section);
            byte[] shorter = compressed.length < section.length ? compressed : section;
            stored.add(shorter);
            length += SECTION_HEAD_BYTES + shorter.length;
        }
        ByteBuffer out = ByteBuffer.allocate(length).put(kind).put(codec.id);
        for (int i = 0; i < sections.size(); i++) {
            byte[] section = sections.get(i);
            out.putInt(section.length)
                    .putInt(stored.get(i).length)
                    .putInt(checksum(section, 0, section.length))
                    .put(stored.get(i));
        }
        return new StoredBlock(out.array());
    }

    static StoredBlock header(BlockCodec codec, long count) {
        Buffer section = Buffer.buffer();
        VarBytes.append(section, VERSION);
        VarBytes.append(section, count);
        return of(HEADER, codec, List.of(section.getBytes()));
    }

    /** The range of offsets that this header names. */
    long countInHeader() {
        VarBytes.Reader in = require(HEADER).numbers(0);
        long version = in.number();
        if (version != VERSION) {
            throw new WalException(
                    WalException.Kind.NEWER_VERSION,
                    "expected a compressed segment of format %d, found format %d; it was written by a newer release"
                            .formatted(VERSION, version));
        }
        return in.number();
    }

    byte[] bytes() {
        return bytes.array();
    }

    public byte kind() {
        return bytes.get(0);
    }

    BlockCodec codec() {
        return BlockCodec.withId(bytes.get(1));
    }

    StoredBlock require(byte kind) {
        if (kind() != kind) {
            throw damaged("expected kind %d, found kind %d".formatted(kind, kind()));
        }
        return this;
    }

    /** The same contents in another codec. */
    StoredBlock in(BlockCodec codec) {
        if (codec == codec()) {
            return this;
        }
        var plain = new ArrayList<byte[]>();
        for (int i = 0; i < sections.size(); i++) {
            plain.add(section(i));
        }
        return of(kind(), codec, plain);
    }

    VarBytes.Reader numbers(int section) {
        return new VarBytes.Reader(Buffer.buffer(section(section)));
    }

    byte[] section(int section) {
        var plain = new byte[length(section)];
        decompress(section, plain, 0);
        return plain;
    }

    /** The uncompressed length of a section. */
    int length(int section) {
        if (section >= sections.size()) {
            throw damaged("expected section %d, found %d".formatted(section, sections.size()));
        }
        return bytes.getInt(sections.get(section));
    }

    void decompress(int section, byte[] to, int at) {
        int length = length(section);
        int head = sections.get(section);
        int storedLength = bytes.getInt(head + Integer.BYTES);
        int start = head + SECTION_HEAD_BYTES;
        try {
            if (storedLength == length) {
                bytes.get(start, to, at, length);
            } else if (codec().decompress(bytes(), start, storedLength, to, at, length) != length) {
                throw damaged("a section is shorter than its " + length + " bytes");
            }
        } catch (DataFormatException malformed) {
            throw damaged("a section cannot be decompressed: " + malformed.getMessage());
        }
        if (checksum(to, at, length) != bytes.getInt(head + 2 * Integer.BYTES)) {
            throw damaged("a section does not match its checksum");
        }
    }

    static WalException damaged(String why) {
        return new WalException(
                WalException.Kind.DAMAGED, "a block of a compressed segment is damaged: " + why);
    }

    private static int checksum(byte[] bytes, int start, int length) {
        var crc = new CRC32C();
        crc.update(bytes, start, length);
        return (int) crc.getValue();
    }
}
