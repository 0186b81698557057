package io.walrus.cli.transfer;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import org.apache.commons.compress.compressors.gzip.GzipCompressorInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Decompresses all members of a gzip stream, and ends normally only if every byte of the source
 * belongs to a member whose checksum is right. The JDK's {@code GZIPInputStream} ends silently if
 * the next member is damaged or has not arrived yet.
 *
 * <p>A truncated source yields everything that precedes the cut, and then fails. Zeros at its end,
 * which a power cut can leave, count as a cut.
 */
final class GzipInput extends BlockInput {

    /** The trailer of an empty member and the byte before it are zeros; no member ends in more. */
    private static final int TRAILING_ZEROS_MAX = 10;

    private static final int BLOCK_BYTES = 64 << 10;

    /** More than the trailing zeros can expand to. */
    private static final int RESERVE_BYTES = 32 << 10;

    private final Source source;
    private final byte[] block = new byte[BLOCK_BYTES + RESERVE_BYTES];
    private int at;
    private int end;
    private long verifiedEnd;
    private long verifiedBytes;
    private long bytesBeforeZeros;
    private @Nullable GzipCompressorInputStream members;
    private @Nullable IOException failure;

    GzipInput(InputStream compressed) {
        source = new Source(compressed);
    }

    /** The position in the source after the last member whose checksum was right. */
    long verifiedEnd() {
        return verifiedEnd;
    }

    /** The uncompressed size of the members before {@link #verifiedEnd()}. */
    long verifiedBytes() {
        return verifiedBytes;
    }

    /** Whether the failure is that the source ended too early, rather than damage within it. */
    boolean isTruncated() {
        return failure != null && source.isExhausted;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        if (at == end && failure == null) {
            at = 0;
            end = decodeBlock();
        }
        if (at == end) {
            if (failure != null) {
                throw failure;
            }
            return -1;
        }
        int count = Math.min(length, end - at);
        System.arraycopy(block, at, target, offset, count);
        at += count;
        return count;
    }

    private int decodeBlock() {
        long before = decodedBytes();
        try {
            if (members == null) {
                members = openMembers();
            }
            int count = Math.max(0, members.read(block, 0, BLOCK_BYTES));
            // What the trailing zeros decode to is only returned if a checksum confirms it.
            return source.isExhausted
                    ? count + Math.max(0, members.read(block, count, RESERVE_BYTES))
                    : count;
        } catch (IOException damage) {
            failure = new IOException(describe(damage), damage);
            // The library has already put these bytes into the block.
            return (int) Math.max(0, Math.max(verifiedBytes, bytesBeforeZeros) - before);
        }
    }

    private GzipCompressorInputStream openMembers() throws IOException {
        return GzipCompressorInputStream.builder()
                .setInputStream(new BufferedInputStream(source))
                .setDecompressConcatenated(true)
                .setOnMemberEnd(
                        member -> {
                            verifiedEnd = member.getCompressedCount();
                            verifiedBytes = member.getBytesRead();
                        })
                .get();
    }

    private long decodedBytes() {
        return members == null ? 0 : members.getBytesRead();
    }

    private String describe(IOException damage) {
        return source.isExhausted
                ? "the gzip data is truncated: the member at byte %d is incomplete"
                        .formatted(verifiedEnd)
                : "the gzip data is damaged at or after byte %d (%s)"
                        .formatted(
                                verifiedEnd,
                                String.valueOf(damage.getMessage()).replaceFirst("\\.$", ""));
    }

    @Override
    public void close() throws IOException {
        InputStream outermost = members == null ? source : members;
        outermost.close();
    }

    /**
     * Holds zeros back until another byte follows them. Zeros are valid compressed data, and would
     * be decoded as lines that were never written.
     */
    private final class Source extends BlockInput {
        private final InputStream in;
        private final byte[] buffer = new byte[BLOCK_BYTES];
        private int next;
        private int limit;
        private long heldZeros;
        private long releasedZeros;

        /** Whether the decoder has asked for more than the last byte that is not zero. */
        private boolean isExhausted;

        Source(InputStream in) {
            this.in = in;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            while (releasedZeros == 0 && next == limit) {
                if (isExhausted) {
                    return -1;
                }
                fill();
            }
            if (releasedZeros > 0) {
                int count = (int) Math.min(length, releasedZeros);
                Arrays.fill(target, offset, offset + count, (byte) 0);
                releasedZeros -= count;
                return count;
            }
            int count = Math.min(length, limit - next);
            System.arraycopy(buffer, next, target, offset, count);
            next += count;
            return count;
        }

        private void fill() throws IOException {
            int count = in.read(buffer);
            if (count < 0) {
                isExhausted = true;
                bytesBeforeZeros = decodedBytes();
                releasedZeros = Math.min(heldZeros, TRAILING_ZEROS_MAX);
                return;
            }
            next = 0;
            limit = count;
            while (limit > 0 && buffer[limit - 1] == 0) {
                limit--;
            }
            if (limit > 0) {
                releasedZeros = heldZeros;
                heldZeros = 0;
            }
            heldZeros += count - limit;
        }

        @Override
        public void close() throws IOException {
            in.close();
        }
    }
}
