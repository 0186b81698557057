package io.walrus.cli.transfer;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.commons.io.input.BoundedInputStream;
import org.jspecify.annotations.Nullable;

/**
 * How much of a gzip file can be trusted. A member's checksum follows its data, so the file is read
 * to its end before any of the data is used.
 *
 * @param verifiedEnd the position after the last member whose checksum is right
 * @param verifiedBytes the uncompressed size of these members
 * @param trustedBytes the same, plus what precedes the cut in a torn last member
 * @param damage what is wrong with the rest of the file; null if the file is intact
 * @param isTorn whether the file is only cut off, so that no data follows the damage
 */
record GzipFile(
        Path path,
        long verifiedEnd,
        long verifiedBytes,
        long trustedBytes,
        @Nullable String damage,
        boolean isTorn) {

    /** The first bytes of a member: the magic number, and deflate as the method. */
    private static final int MEMBER_START = 0x1f8b08;

    private static final int BLOCK_BYTES = 64 << 10;

    /** Whether an input that starts with these bytes is gzip. */
    static boolean hasMagic(byte[] start) {
        return start.length >= 2 && start[0] == 0x1f && start[1] == (byte) 0x8b;
    }

    static boolean hasMagic(Path path) throws IOException {
        try (InputStream in = Files.newInputStream(path)) {
            return hasMagic(in.readNBytes(2));
        }
    }

    static GzipFile check(Path path) throws IOException {
        try (var in = new GzipInput(Files.newInputStream(path))) {
            long bytes = 0;
            byte[] block = new byte[BLOCK_BYTES];
            try {
                for (int count; (count = in.read(block)) >= 0; ) {
                    bytes += count;
                }
                return new GzipFile(path, in.verifiedEnd(), bytes, bytes, null, false);
            } catch (IOException damage) {
                long later = findMember(path, in.verifiedEnd() + 1);
                boolean isTorn = in.isTruncated() && later == 0;
                return new GzipFile(
                        path,
                        in.verifiedEnd(),
                        in.verifiedBytes(),
                        isTorn ? bytes : in.verifiedBytes(),
                        later == 0
                                ? damage.getMessage()
                                : describeGap(path, in.verifiedEnd(), later),
                        isTorn);
            }
        }
    }

    /** The trusted bytes, uncompressed. The stream ends normally after them. */
    InputStream open() throws IOException {
        return open(trustedBytes);
    }

    /** The first bytes of the uncompressed data. */
    InputStream open(long bytes) throws IOException {
        return BoundedInputStream.builder()
                .setInputStream(new GzipInput(Files.newInputStream(path)))
                .setMaxCount(bytes)
                .get();
    }

    private static String describeGap(Path path, long from, long to) {
        return ("the gzip data is damaged between bytes %d and %d; the entries after that can be"
                        + " imported with: tail -c +%d %s | walrus topic import TOPIC -")
                .formatted(from, to, to + 1, path);
    }

    /** The position of the first member at or after a position; 0 if there is none. */
    private static long findMember(Path path, long from) throws IOException {
        try (InputStream in = openAt(path, from)) {
            byte[] block = new byte[BLOCK_BYTES];
            int lastThree = 0;
            long position = from;
            for (int count; (count = in.read(block)) >= 0; position += count) {
                for (int i = 0; i < count; i++) {
                    lastThree = ((lastThree << 8) | (block[i] & 0xff)) & 0xffffff;
                    if (lastThree == MEMBER_START && decodes(path, position + i - 2)) {
                        return position + i - 2;
                    }
                }
            }
            return 0;
        }
    }

    /** Compressed data contains the start of a member by chance, but what follows is invalid. */
    private static boolean decodes(Path path, long position) throws IOException {
        InputStream rest = openAt(path, position);
        try (var in = new GzipInput(rest)) {
            return in.read() >= 0;
        } catch (IOException notAMember) {
            return false;
        }
    }

    private static InputStream openAt(Path path, long position) throws IOException {
        return Channels.newInputStream(FileChannel.open(path).position(position));
    }
}
