package io.walrus.cli.backup;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.walrus.protocol.EntriesDigest;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Consecutive entries of one segment, as a snapshot refers to them.
 *
 * @param hash the SHA-256 of the bytes in hexadecimal, or their CRC-32C in a manifest of format 1
 * @param file the data file in which format 1 stored the block, or 0
 * @param position the position in that file
 */
record BackupBlock(String hash, int bytes, int entries, int file, long position) {

    private static final int SHA256_DIGITS = 64;

    /** Describes the result of {@link #encode}. */
    static BackupBlock of(byte[] bytes, int entries) {
        return new BackupBlock(EntriesDigest.ofEncoded(bytes), bytes.length, entries, 0, 0);
    }

    static byte[] encode(List<Buffer> entries) {
        int length = entries.stream().mapToInt(entry -> Integer.BYTES + entry.length()).sum();
        ByteBuffer bytes = ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
        entries.forEach(entry -> bytes.putInt(entry.length()).put(entry.getBytes()));
        return bytes.array();
    }

    List<Buffer> decode(byte[] content) {
        Buffer all = Buffer.buffer(content);
        var decoded = new ArrayList<Buffer>();
        int at = 0;
        for (int i = 0; i < entries; i++) {
            int end = at + Integer.BYTES + all.getIntLE(at);
            decoded.add(all.slice(at + Integer.BYTES, end));
            at = end;
        }
        return decoded;
    }

    boolean hasSha256() {
        return hash.length() == SHA256_DIGITS;
    }

    BackupBlock withSha256Of(byte[] content) {
        return new BackupBlock(EntriesDigest.ofEncoded(content), bytes, entries, file, position);
    }

    /** Identifies the block in a pack. A CRC-32C alone would not be unique. */
    String key() {
        return hasSha256()
                ? hash
                : EntriesDigest.ofEncoded(
                        Buffer.buffer(hash + " " + file + " " + position).getBytes());
    }

    boolean matches(byte[] content) {
        if (hasSha256()) {
            return hash.equals(EntriesDigest.ofEncoded(content));
        }
        var checksum = new CRC32C();
        checksum.update(content);
        return content.length == bytes && hash.equals(hexOf(checksum.getValue()));
    }

    /** Also recognises a block of format 1 that has been given its SHA-256. */
    boolean isSameAs(BackupBlock other) {
        return (hasSha256() && other.hasSha256())
                ? hash.equals(other.hash)
                : (file == other.file && position == other.position);
    }

    JsonArray toJson() {
        return file == 0
                ? JsonArray.of(hash, bytes, entries)
                : JsonArray.of(hash, bytes, entries, file, position);
    }

    static BackupBlock of(JsonArray json, int format) {
        if (format == 1) {
            return new BackupBlock(
                    hexOf(json.getLong(4)),
                    json.getInteger(2),
                    json.getInteger(3),
                    json.getInteger(0),
                    json.getLong(1));
        }
        boolean isInDataFile = json.size() > 3;
        return new BackupBlock(
                json.getString(0),
                json.getInteger(1),
                json.getInteger(2),
                isInDataFile ? json.getInteger(3) : 0,
                isInDataFile ? json.getLong(4) : 0);
    }

    static long entriesIn(Collection<BackupBlock> blocks) {
        return blocks.stream().mapToLong(BackupBlock::entries).sum();
    }

    private static String hexOf(long checksum) {
        return HexFormat.of().toHexDigits((int) checksum);
    }
}
