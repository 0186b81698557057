package io.walrus.node.kafka.data;

import io.walrus.node.kafka.api.Codecs;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.UnsupportedCompressionTypeException;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.utils.BufferSupplier;
import org.apache.kafka.common.utils.ByteUtils;

/**
 * Decompresses the records of a batch up to a limit, into a buffer that the next call reuses. Used
 * by one thread.
 */
final class Decompression {

    /** A larger buffer is not kept between calls. */
    private static final int KEPT_BYTES_MAX = 2 << 20;

    private static final int FIRST_BYTES = 64 << 10;

    /** The start of the framing that snappy-java writes: a magic word and two versions. */
    private static final long SNAPPY_FRAMING_MAGIC = 0x82534e41_50505900L;

    private static final int SNAPPY_FRAMING_BYTES = 16;

    private final BufferSupplier codecBuffers = BufferSupplier.create();
    private byte[] kept = new byte[0];

    /**
     * Returns the uncompressed records.
     *
     * @param stored the bytes after the batch's header
     * @throws RecordTooLargeException if they have more than {@code bytesMax} bytes
     */
    ByteBuffer recordsOf(DefaultRecordBatch batch, ByteBuffer stored, int bytesMax) {
        if (!batch.isCompressed()) {
            return stored;
        }
        Codecs.adviceFor(batch.compressionType())
                .ifPresent(
                        advice -> {
                            throw new UnsupportedCompressionTypeException(advice);
                        });
        if (batch.compressionType() == CompressionType.SNAPPY
                && snappyBytes(stored.duplicate()) > bytesMax) {
            throw tooLarge(bytesMax);
        }
        try (InputStream in = batch.recordInputStream(codecBuffers)) {
            return readAll(in, bytesMax);
        } catch (RecordTooLargeException tooLarge) {
            throw tooLarge;
        } catch (IOException | KafkaException failed) {
            throw new CorruptRecordException(
                    "the batch is not valid %s data: %s"
                            .formatted(batch.compressionType().name, failed.getMessage()),
                    failed);
        }
    }

    private ByteBuffer readAll(InputStream in, int bytesMax) throws IOException {
        byte[] bytes = kept;
        int length = 0;
        while (length <= bytesMax) {
            if (length == bytes.length) {
                bytes =
                        Arrays.copyOf(
                                bytes,
                                (int) Math.min(bytesMax + 1L, Math.max(FIRST_BYTES, 2L * length)));
                kept = bytes.length <= KEPT_BYTES_MAX ? bytes : kept;
            }
            int read = in.read(bytes, length, bytes.length - length);
            if (read < 0) {
                return ByteBuffer.wrap(bytes, 0, length);
            }
            length += read;
        }
        throw tooLarge(bytesMax);
    }

    /** Snappy allocates whatever length a block declares, so the lengths are checked first. */
    private static long snappyBytes(ByteBuffer in) {
        if (in.remaining() < SNAPPY_FRAMING_BYTES
                || in.getLong(in.position()) != SNAPPY_FRAMING_MAGIC) {
            return Integer.toUnsignedLong(ByteUtils.readUnsignedVarint(in));
        }
        long bytes = 0;
        in.position(in.position() + SNAPPY_FRAMING_BYTES);
        while (in.hasRemaining()) {
            int blockBytes = in.getInt();
            if (blockBytes < 1 || blockBytes > in.remaining()) {
                throw new CorruptRecordException(
                        "expected a snappy block of 1 to %d bytes, found a length of %d"
                                .formatted(in.remaining(), blockBytes));
            }
            int next = in.position() + blockBytes;
            bytes += Integer.toUnsignedLong(ByteUtils.readUnsignedVarint(in));
            in.position(next);
        }
        return bytes;
    }

    private static RecordTooLargeException tooLarge(int bytesMax) {
        return new RecordTooLargeException(
                "the batch has more than %d bytes once it is decompressed; lower the producer's batch size"
                        .formatted(bytesMax));
    }
}
