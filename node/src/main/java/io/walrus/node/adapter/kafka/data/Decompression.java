package io.walrus.node.adapter.kafka.data;

import io.walrus.node.adapter.kafka.api.Codecs;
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
import org.jspecify.annotations.Nullable;

/**
 * Measures and decompresses the records of batches. Measuring needs only a small buffer, so the
 * caller can wait for memory before it decompresses. Used by one thread.
 */
final class Decompression {

    /** The largest buffer that is used for measuring, and that is kept between calls. */
    private static final int KEPT_BYTES_MAX = 2 << 20;

    private static final int FIRST_BYTES = 64 << 10;

    /** The start of the framing that snappy-java writes: a magic word and two versions. */
    private static final long SNAPPY_FRAMING_MAGIC = 0x82534e41_50505900L;

    private static final int SNAPPY_FRAMING_BYTES = 16;

    private final BufferSupplier codecBuffers = BufferSupplier.create();
    private byte[] kept = new byte[0];

    /** The size whose records are in {@link #kept}, so that they are decompressed only once. */
    private @Nullable Size sizeOfKept;

    /** The length of a batch's uncompressed records. Each measurement has its own instance. */
    static final class Size {
        final int bytes;

        private Size(int bytes) {
            this.bytes = bytes;
        }
    }

    /**
     * Measures the uncompressed records.
     *
     * @param stored the bytes after the batch's header
     * @throws RecordTooLargeException if they have more than {@code bytesMax} bytes
     */
    Size measure(DefaultRecordBatch batch, ByteBuffer stored, int bytesMax) {
        if (!batch.isCompressed()) {
            return new Size(stored.remaining());
        }
        Codecs.adviceFor(batch.compressionType())
                .ifPresent(
                        advice -> {
                            throw new UnsupportedCompressionTypeException(advice);
                        });
        boolean isSnappy = batch.compressionType() == CompressionType.SNAPPY;
        long bytes = isSnappy ? snappyBytes(stored.duplicate()) : count(batch, bytesMax);
        if (bytes > bytesMax) {
            throw tooLarge(bytesMax);
        }
        var size = new Size((int) bytes);
        if (!isSnappy && bytes < kept.length) {
            sizeOfKept = size;
        }
        return size;
    }

    /** Reads into {@link #kept}, and starts again at its beginning if it cannot grow any more. */
    private long count(DefaultRecordBatch batch, int bytesMax) {
        sizeOfKept = null;
        try (InputStream in = batch.recordInputStream(codecBuffers)) {
            long length = 0;
            while (length <= bytesMax) {
                if (length == kept.length && length < KEPT_BYTES_MAX) {
                    kept =
                            Arrays.copyOf(
                                    kept,
                                    Math.min(
                                            KEPT_BYTES_MAX,
                                            Math.max(FIRST_BYTES, 2 * kept.length)));
                }
                int at = (int) (length % kept.length);
                int read = in.read(kept, at, kept.length - at);
                if (read < 0) {
                    break;
                }
                length += read;
            }
            return length;
        } catch (IOException | KafkaException failed) {
            throw corrupt(batch, failed);
        }
    }

    /** Returns the uncompressed records of a measured batch. They are valid until the next call. */
    ByteBuffer recordsOf(DefaultRecordBatch batch, ByteBuffer stored, Size size) {
        if (!batch.isCompressed()) {
            return stored;
        }
        if (size.equals(sizeOfKept)) {
            return ByteBuffer.wrap(kept, 0, size.bytes);
        }
        sizeOfKept = null;
        byte[] bytes = size.bytes <= kept.length ? kept : new byte[size.bytes];
        kept = bytes.length <= KEPT_BYTES_MAX ? bytes : kept;
        try (InputStream in = batch.recordInputStream(codecBuffers)) {
            int length = in.readNBytes(bytes, 0, size.bytes);
            if (in.read() >= 0) {
                throw new IOException("it is longer than it declares");
            }
            return ByteBuffer.wrap(bytes, 0, length);
        } catch (IOException | KafkaException failed) {
            throw corrupt(batch, failed);
        }
    }

    private static CorruptRecordException corrupt(DefaultRecordBatch batch, Exception cause) {
        return new CorruptRecordException(
                "the batch is not valid %s data: %s"
                        .formatted(batch.compressionType().name, cause.getMessage()),
                cause);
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
                "the batch has more than %d bytes once it is decompressed; send smaller batches or records"
                        .formatted(bytesMax));
    }
}
