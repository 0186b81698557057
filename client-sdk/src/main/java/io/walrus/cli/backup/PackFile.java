package io.walrus.cli.backup;

import io.walrus.cli.output.CliFailure;
import io.walrus.internal.BatchCodec;
import io.walrus.internal.ZstdLibrary;
import io.walrus.internal.store.ObjectStore.Item;
import io.walrus.internal.store.ObjectStore.Upload;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Writes and lists a pack, which holds blocks of any segments. The index repeats the headers, so
 * one read lists a pack, and the blocks of a pack that has lost its end can still be found.
 *
 * <pre>
 * | header | block | header | block | ... | empty header | header | header | ... | i32 n | u32 CRC |
 *                                                        '------- the index ----'
 * header: | 32 bytes key | i32 length of the block |
 * </pre>
 *
 * <p>The key is the SHA-256 of the block. Each entry of a block has a 4-byte length, followed by
 * the append time (8 bytes, big-endian) and the stored entry; the length includes the time. A
 * {@linkplain io.walrus.protocol.DumpedHoles hole} is stored like an entry of 8 bytes.
 *
 * <p>From format 3 on, a block is compressed if it is shorter than its manifest says. It then has
 * the id of its {@link BatchCodec} in one byte, followed by a zstd frame or a gzip member. The key
 * is still that of the uncompressed bytes.
 */
final class PackFile implements AutoCloseable {

    private static final int KEY_BYTES = 32;
    private static final int HEADER_BYTES = KEY_BYTES + Integer.BYTES;
    private static final int TRAILER_BYTES = 2 * Integer.BYTES;
    private static final long BYTES_MAX = 256 << 20;
    private static final int BLOCKS_MAX = 100_000;

    /** The index of most packs is within this many bytes of their end. */
    private static final int TAIL_BYTES = 128 << 10;

    /** The bytes that a pack needs for each block, in addition to the block. */
    static final int OVERHEAD_BYTES = 2 * HEADER_BYTES;

    /** The size of a pack without blocks. */
    static final int EMPTY_BYTES = HEADER_BYTES + TRAILER_BYTES;

    record Entry(String key, long position, int bytes) {
        long end() {
            return position + bytes;
        }
    }

    /** The blocks of a pack. If its index is damaged, it may have more that cannot be found. */
    record Listing(List<Entry> entries, boolean hasIndex) {}

    private final Upload file;
    private final ByteArrayOutputStream index = new ByteArrayOutputStream();

    private long size;

    /** After a failed request, it is unknown what the file contains. */
    private @Nullable IOException failure;

    PackFile(Upload file) {
        this.file = file;
    }

    /** Returns the position of the block. */
    long append(String key, byte[] block) throws IOException {
        byte[] header =
                buffer(HEADER_BYTES).put(HexFormat.of().parseHex(key)).putInt(block.length).array();
        write(header);
        long position = size;
        write(block);
        index.writeBytes(header);
        return position;
    }

    boolean isFull() {
        return size >= BYTES_MAX || index.size() >= BLOCKS_MAX * HEADER_BYTES;
    }

    /** Writes the index, and makes the pack durable. */
    void finish() throws IOException {
        byte[] headers = index.toByteArray();
        write(
                buffer(headers.length + EMPTY_BYTES)
                        .put(HEADER_BYTES, headers)
                        .position(HEADER_BYTES + headers.length)
                        .putInt(headers.length / HEADER_BYTES)
                        .putInt(checksumOf(ByteBuffer.wrap(headers)))
                        .array());
        try {
            file.commit();
        } catch (IOException failed) {
            failure = failed;
            throw failed;
        }
    }

    private void write(byte[] bytes) throws IOException {
        if (failure != null) {
            throw new IOException(failure.getMessage(), failure);
        }
        try {
            file.write(bytes);
        } catch (IOException failed) {
            failure = failed;
            throw failed;
        }
        size += bytes.length;
    }

    @Override
    public void close() throws IOException {
        file.close();
    }

    /** Returns the block itself unless compression makes it shorter. */
    static byte[] compress(byte[] block) {
        return compress(block, false);
    }

    static byte[] compress(byte[] block, boolean isThorough) {
        BatchCodec codec = BatchCodec.ZSTD.canCompress() ? BatchCodec.ZSTD : BatchCodec.GZIP;
        ByteBuffer compressed =
                isThorough && codec == BatchCodec.ZSTD
                        ? ZstdLibrary.compressThoroughly(ByteBuffer.wrap(block))
                        : codec.compress(ByteBuffer.wrap(block));
        int bytes = 1 + compressed.remaining();
        return bytes < block.length
                ? buffer(bytes).put((byte) codec.id()).put(compressed).array()
                : block;
    }

    /** Returns a block of this size in uncompressed form, or nothing if it is malformed. */
    static Optional<byte[]> expand(byte[] stored, int bytes) {
        if (stored.length == bytes) {
            return Optional.of(stored);
        }
        BatchCodec codec = stored[0] == BatchCodec.ZSTD.id() ? BatchCodec.ZSTD : BatchCodec.GZIP;
        if (!codec.canDecompress()) {
            throw CliFailure.refused(
                    "the backup is compressed with zstd; use walrus.jar, or add %s to the class path"
                            .formatted(codec.artifact()));
        }
        var block = new byte[bytes];
        try {
            codec.decompress(ByteBuffer.wrap(stored, 1, stored.length - 1), bytes, length -> block);
            return Optional.of(block);
        } catch (IllegalArgumentException malformed) {
            return Optional.empty();
        }
    }

    static Listing list(BackupLocation location, Item pack) throws IOException {
        List<Entry> indexed = readIndex(new Input(location, pack, TAIL_BYTES));
        return indexed.isEmpty()
                ? new Listing(
                        readHeaders(new Input(location, pack, BlockReader.RANGE_BYTES)), false)
                : new Listing(indexed, true);
    }

    /** Returns nothing if the index is damaged. */
    private static List<Entry> readIndex(Input file) throws IOException {
        long end = file.length() - TRAILER_BYTES;
        if (end < 0) {
            return List.of();
        }
        ByteBuffer trailer = file.read(end, TRAILER_BYTES);
        int count = trailer.getInt();
        if (count < 0 || count > BLOCKS_MAX || count > end / HEADER_BYTES) {
            return List.of();
        }
        int bytes = count * HEADER_BYTES;
        ByteBuffer headers = file.read(end - bytes, bytes);
        var entries = new ArrayList<Entry>();
        if (trailer.getInt() == checksumOf(headers.duplicate())) {
            for (long at = 0; headers.hasRemaining(); at = entries.get(entries.size() - 1).end()) {
                entries.add(entryAt(at, headers));
            }
        }
        return entries.isEmpty() || entries.get(count - 1).end() + HEADER_BYTES + bytes == end
                ? entries
                : List.of();
    }

    private static List<Entry> readHeaders(Input file) throws IOException {
        var entries = new ArrayList<Entry>();
        for (long at = 0; at + HEADER_BYTES <= file.length(); ) {
            Entry entry = entryAt(at, file.read(at, HEADER_BYTES));
            if (entry.bytes() <= 0 || entry.end() > file.length()) {
                break;
            }
            entries.add(entry);
            at = entry.end();
        }
        return entries;
    }

    private static Entry entryAt(long position, ByteBuffer header) {
        var key = new byte[KEY_BYTES];
        header.get(key);
        return new Entry(HexFormat.of().formatHex(key), position + HEADER_BYTES, header.getInt());
    }

    /** Reads parts of a pack. In a bucket, each request fetches a minimum number of bytes. */
    private static final class Input {
        private final BackupLocation location;
        private final Item pack;
        private final int bytesMin;
        private long start;
        private byte[] buffered = new byte[0];

        Input(BackupLocation location, Item pack, int bytesMin) {
            this.location = location;
            this.pack = pack;
            this.bytesMin = location.isRemote() ? (int) Math.min(bytesMin, pack.bytes()) : 0;
        }

        long length() {
            return pack.bytes();
        }

        ByteBuffer read(long position, int bytes) throws IOException {
            if (position < start || position + bytes > start + buffered.length) {
                int fetched = Math.max(bytes, bytesMin);
                start = Math.min(position, length() - fetched);
                buffered = location.read(pack.key(), start, fetched);
            }
            return ByteBuffer.wrap(buffered, (int) (position - start), bytes)
                    .order(ByteOrder.LITTLE_ENDIAN);
        }
    }

    private static ByteBuffer buffer(int bytes) {
        return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    private static int checksumOf(ByteBuffer bytes) {
        var checksum = new CRC32C();
        checksum.update(bytes);
        return (int) checksum.getValue();
    }
}
