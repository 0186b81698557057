package io.walrus.node.storage.packed;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.storage.format.VarBytes;
import io.walrus.node.storage.producer.CrossingTransactions;
import io.walrus.node.storage.producer.SegmentSummary;
import io.walrus.node.storage.producer.SegmentTransactions;
import io.walrus.wal.WalException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * One entry of a packed segment's stream, as it is stored and copied. The stream consists of a
 * header, any number of {@link PackedBlock blocks of entries}, a summary from format 2 on, and an
 * {@link PackedIndex index}.
 *
 * <pre>
 * | u8 kind | u8 codec | section | section | ...    kind 1: header, 2: entries, 3: index, 4: summary
 *
 * section: | i32 length | i32 stored length | i32 CRC32C | stored bytes |       big-endian
 * </pre>
 *
 * The {@link BlockCodec} also names the format. Each section is compressed on its own, unless its
 * two lengths are equal. In format 1 and in every header, the checksum covers the uncompressed
 * bytes. Otherwise it covers the kind, the codec, both lengths and the stored bytes, so that a
 * block is checked without being decompressed.
 *
 * <p>The header has one section with two {@link VarBytes} numbers: the format version and the
 * segment's range of offsets. The summary has the two parts of a {@link SegmentSummary}, which are
 * empty in a compacted segment.
 */
public final class StoredBlock {

    static final byte HEADER = 1;
    public static final byte ENTRIES = 2;
    static final byte INDEX = 3;
    static final byte SUMMARY = 4;

    /** More than the largest entry. It bounds what a malformed block can make a reader allocate. */
    static final int SECTION_BYTES_MAX = 65 << 20;

    static final int HEAD_BYTES = 2;
    static final int SECTION_HEAD_BYTES = 12;

    private static final int VERSION_MAX = 2;
    private static final int CHECKSUM_AT = 8;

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
        if (checksStoredBytes(bytes)) {
            sections.forEach(head -> requireChecksum(head, storedChecksum(bytes, head)));
        }
    }

    public static StoredBlock copyOf(ByteBuffer stored) {
        var bytes = new byte[stored.remaining()];
        stored.get(stored.position(), bytes);
        return new StoredBlock(bytes);
    }

    static StoredBlock of(byte kind, BlockCodec codec, List<byte[]> sections) {
        return of(kind, codec, sections, null);
    }

    /** Like the method above, with one more section that is stored as it is. */
    static StoredBlock of(
            byte kind, BlockCodec codec, List<byte[]> sections, @Nullable ByteBuffer last) {
        var stored = new ArrayList<ByteBuffer>();
        int length = HEAD_BYTES + (last == null ? 0 : SECTION_HEAD_BYTES + last.remaining());
        for (byte[] section : sections) {
            ByteBuffer shorter = kind == HEADER ? ByteBuffer.wrap(section) : codec.shorten(section);
            stored.add(shorter);
            length += SECTION_HEAD_BYTES + shorter.remaining();
        }
        ByteBuffer out = ByteBuffer.allocate(length).put(kind).put(codec.id);
        for (int i = 0; i < sections.size(); i++) {
            putSection(out, ByteBuffer.wrap(sections.get(i)), stored.get(i));
        }
        if (last != null) {
            putSection(out, last, last);
        }
        return new StoredBlock(out.array());
    }

    private static void putSection(ByteBuffer out, ByteBuffer plain, ByteBuffer stored) {
        int head = out.position();
        out.putInt(plain.remaining()).putInt(stored.remaining()).putInt(0).put(stored.duplicate());
        out.putInt(
                head + CHECKSUM_AT,
                checksStoredBytes(out) ? storedChecksum(out, head) : checksum(plain));
    }

    static StoredBlock summary(BlockCodec codec, Optional<SegmentSummary> summary) {
        byte[] producers = summary.map(all -> all.producers().getBytes()).orElse(new byte[0]);
        byte[] transactions = summary.map(all -> all.transactions().encode()).orElse(new byte[0]);
        return of(SUMMARY, codec, List.of(producers, transactions));
    }

    Optional<SegmentSummary> readSummary() {
        if (require(SUMMARY).length(0) == 0) {
            return Optional.empty();
        }
        try {
            return Optional.of(
                    new SegmentSummary(
                            Buffer.buffer(section(0)), SegmentTransactions.decode(numbers(1))));
        } catch (IndexOutOfBoundsException malformed) {
            throw damaged("the summary ends within a number");
        }
    }

    /** Returns what the {@link PackedIndex} of a rewritten segment says about its transactions. */
    public Optional<CrossingTransactions> readCrossingTransactions() {
        boolean hasFooter = require(INDEX).format() > 1;
        try {
            return sections.size() > (hasFooter ? 3 : 1)
                    ? Optional.of(CrossingTransactions.decode(numbers(hasFooter ? 2 : 1)))
                    : Optional.empty();
        } catch (IndexOutOfBoundsException malformed) {
            throw damaged("the index ends within a transaction");
        }
    }

    static StoredBlock header(BlockCodec codec, long count) {
        Buffer section = Buffer.buffer();
        VarBytes.append(section, codec.format);
        VarBytes.append(section, count);
        return of(HEADER, codec, List.of(section.getBytes()));
    }

    /** The range of offsets that this header names. */
    public long countInHeader() {
        VarBytes.Reader in = require(HEADER).numbers(0);
        long version = in.number();
        if (version > VERSION_MAX) {
            throw new WalException(
                    WalException.Kind.NEWER_VERSION,
                    "expected a compressed segment of format %d or older, found format %d; it was written by a newer release"
                            .formatted(VERSION_MAX, version));
        }
        if (version != format()) {
            throw damaged("expected format %d, found format %d".formatted(format(), version));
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

    int format() {
        return codec().format;
    }

    StoredBlock require(byte kind) {
        if (kind() != kind) {
            throw damaged("expected kind %d, found kind %d".formatted(kind, kind()));
        }
        return this;
    }

    /** The same contents in another codec of format 1. Every node can read those of format 2. */
    StoredBlock in(BlockCodec codec) {
        if (codec == codec() || format() > 1) {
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
        decompress(section, plain);
        return plain;
    }

    /** A view of a section as it is stored. */
    ByteBuffer stored(int section) {
        int head = headOf(section);
        return bytes.slice(head + SECTION_HEAD_BYTES, bytes.getInt(head + Integer.BYTES));
    }

    /** The uncompressed length of a section. */
    int length(int section) {
        return bytes.getInt(headOf(section));
    }

    private int headOf(int section) {
        if (section >= sections.size()) {
            throw damaged("expected section %d, found %d".formatted(section, sections.size()));
        }
        return sections.get(section);
    }

    void decompress(int section, byte[] to) {
        int length = length(section);
        ByteBuffer stored = stored(section);
        if (stored.remaining() == length) {
            stored.get(to, 0, length);
        } else {
            codec().decompress(stored, to, length);
        }
        if (!checksStoredBytes(bytes)) {
            requireChecksum(headOf(section), checksum(ByteBuffer.wrap(to, 0, length)));
        }
    }

    private void requireChecksum(int head, int found) {
        if (found != bytes.getInt(head + CHECKSUM_AT)) {
            throw damaged("a section does not match its checksum");
        }
    }

    /** All formats have the same header, so that an older release can read the version. */
    private static boolean checksStoredBytes(ByteBuffer block) {
        return block.get(0) != HEADER && BlockCodec.withId(block.get(1)).format > 1;
    }

    static WalException damaged(String why) {
        return new WalException(
                WalException.Kind.DAMAGED, "a block of a compressed segment is damaged: " + why);
    }

    private static int storedChecksum(ByteBuffer block, int head) {
        var crc = new CRC32C();
        crc.update(block.slice(0, HEAD_BYTES));
        crc.update(block.slice(head, CHECKSUM_AT));
        crc.update(block.slice(head + SECTION_HEAD_BYTES, block.getInt(head + Integer.BYTES)));
        return (int) crc.getValue();
    }

    private static int checksum(ByteBuffer plain) {
        var crc = new CRC32C();
        crc.update(plain.duplicate());
        return (int) crc.getValue();
    }
}
