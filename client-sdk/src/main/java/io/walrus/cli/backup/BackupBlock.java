package io.walrus.cli.backup;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.walrus.protocol.DumpedHoles;
import io.walrus.protocol.EntriesDigest;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * A range of offsets in one segment, as a snapshot refers to them.
 *
 * @param hash the SHA-256 of the bytes in hexadecimal, or their CRC-32C in a manifest of format 1
 * @param holes the number of offsets whose entries compaction has removed; see {@link DumpedHoles}
 * @param file the data file in which format 1 stored the block, or 0
 * @param position the position in that file
 */
record BackupBlock(String hash, int bytes, int entries, long holes, int file, long position) {

    private static final int SHA256_DIGITS = 64;

    /** Describes the result of {@link #encode} for these entries and holes. */
    static BackupBlock of(byte[] bytes, List<Buffer> dumped) {
        int entries = (int) dumped.stream().filter(one -> !DumpedHoles.isHole(one)).count();
        long holes = DumpedHoles.spanOf(dumped) - entries;
        return new BackupBlock(EntriesDigest.ofEncoded(bytes), bytes.length, entries, holes, 0, 0);
    }

    /** The number of offsets that it covers. */
    long span() {
        return entries + holes;
    }

    static byte[] encode(List<Buffer> entries) {
        int length = entries.stream().mapToInt(entry -> Integer.BYTES + entry.length()).sum();
        ByteBuffer bytes = ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN);
        entries.forEach(entry -> bytes.putInt(entry.length()).put(entry.getBytes()));
        return bytes.array();
    }

    /** Returns the entries and holes. */
    List<Buffer> decode(byte[] content) {
        Buffer all = Buffer.buffer(content);
        var decoded = new ArrayList<Buffer>();
        for (int at = 0; at < content.length; ) {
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
        return new BackupBlock(
                EntriesDigest.ofEncoded(content), bytes, entries, holes, file, position);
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
        if (holes > 0) {
            return JsonArray.of(hash, bytes, entries, holes);
        }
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
                    0,
                    json.getInteger(0),
                    json.getLong(1));
        }
        boolean isInDataFile = json.size() > 4;
        return new BackupBlock(
                json.getString(0),
                json.getInteger(1),
                json.getInteger(2),
                json.size() == 4 ? json.getLong(3) : 0,
                isInDataFile ? json.getInteger(3) : 0,
                isInDataFile ? json.getLong(4) : 0);
    }

    static long entriesIn(Collection<BackupBlock> blocks) {
        return blocks.stream().mapToLong(BackupBlock::entries).sum();
    }

    static long spanOf(Collection<BackupBlock> blocks) {
        return blocks.stream().mapToLong(BackupBlock::span).sum();
    }

    private static String hexOf(long checksum) {
        return HexFormat.of().toHexDigits((int) checksum);
    }
}
