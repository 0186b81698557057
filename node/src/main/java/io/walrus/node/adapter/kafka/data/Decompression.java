package io.walrus.node.adapter.kafka.data;

import io.walrus.internal.BatchCodec;
import io.walrus.internal.NativeLibraries;
import io.walrus.node.adapter.kafka.api.Codecs;
import io.walrus.node.task.ReusedArray;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.UnsupportedCompressionTypeException;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.jspecify.annotations.Nullable;

/**
 * Measures and decompresses the records of batches. Measuring needs only a small buffer, so the
 * caller can wait for memory before it decompresses. Used by one thread.
 *
 * <p>{@link BatchCodec} does the work. Kafka's streams only measure a batch that is larger than the
 * buffer, and read or refuse one in an unusual format.
 */
final class Decompression {

    /** The largest buffer that is used for measuring, and that is kept between calls. */
    private static final int KEPT_BYTES_MAX = 2 << 20;

    private static final int FIRST_BYTES = 64 << 10;

    /** The start of the framing that snappy-java writes: a magic word and two versions. */
    private static final long SNAPPY_FRAMING_MAGIC = 0x82534e41_50505900L;

    private static final int SNAPPY_FRAMING_BYTES = 16;

    private final ReusedArray kept;
    private int keptBytes = FIRST_BYTES;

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
     * The uncompressed records of a batch.
     *
     * @param isPortable whether every node and consumer can decompress them
     */
    record Plain(ByteBuffer records, boolean isPortable) {}

    Decompression(ReusedArray kept) {
        this.kept = kept;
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
        sizeOfKept = null;
        Optional<ByteBuffer> plain = codecOf(batch).tryDecompress(stored, kept.atLeast(keptBytes));
        long bytes;
        if (plain.isPresent()) {
            bytes = plain.get().remaining();
        } else if (batch.compressionType() == CompressionType.SNAPPY) {
            bytes = snappyBytes(stored.duplicate());
        } else {
            bytes = count(batch, bytesMax);
        }
        if (bytes > bytesMax) {
            throw tooLarge(bytesMax);
        }
        var size = new Size((int) bytes);
        sizeOfKept = plain.isPresent() ? size : null;
        return size;
    }

    private long count(DefaultRecordBatch batch, int bytesMax) {
        byte[] discarded = kept.atLeast(keptBytes);
        try (InputStream in = streamOf(batch)) {
            long length = 0;
            int read;
            while (length <= bytesMax && (read = in.read(discarded)) >= 0) {
                length += read;
            }
            return length;
        } catch (IOException | KafkaException failed) {
            throw corrupt(batch, failed);
        }
    }

    /** Returns the uncompressed records of a measured batch. They are valid until the next call. */
    Plain recordsOf(DefaultRecordBatch batch, ByteBuffer stored, Size size) {
        if (!batch.isCompressed()) {
            return new Plain(stored, true);
        }
        byte[] measured = kept.latest();
        if (measured != null && size.equals(sizeOfKept)) {
            return new Plain(ByteBuffer.wrap(measured, 0, size.bytes), true);
        }
        sizeOfKept = null;
        if (size.bytes > keptBytes && size.bytes <= KEPT_BYTES_MAX) {
            keptBytes = Math.min(KEPT_BYTES_MAX, size.bytes + size.bytes / 4);
        }
        byte[] bytes = size.bytes <= keptBytes ? kept.atLeast(keptBytes) : new byte[size.bytes];
        return codecOf(batch)
                .tryDecompress(stored, bytes)
                .filter(plain -> plain.remaining() == size.bytes)
                .map(plain -> new Plain(plain, true))
                .orElseGet(() -> new Plain(readStream(batch, bytes, size), false));
    }

    /** Few batches need a stream, and a cache of its buffers would keep several MiB for lz4. */
    private static InputStream streamOf(DefaultRecordBatch batch) throws IOException {
        return batch.recordInputStream(BufferSupplier.NO_CACHING);
    }

    private static BatchCodec codecOf(DefaultRecordBatch batch) {
        return BatchCodec.withId(batch.compressionType().id);
    }

    private ByteBuffer readStream(DefaultRecordBatch batch, byte[] bytes, Size size) {
        if (batch.compressionType() == CompressionType.SNAPPY && !NativeLibraries.hasSnappy()) {
            throw new UnsupportedCompressionTypeException(
                    "this batch is damaged or needs the native code of snappy-java, which the node cannot load; "
                            + NativeLibraries.ADVICE);
        }
        try (InputStream in = streamOf(batch)) {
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
