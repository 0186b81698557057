package io.walrus.internal;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/** The compression of a {@link WholeBatch}, with Kafka's numbers and framing. Thread-safe. */
public enum BatchCodec {
    NONE(0),
    GZIP(1),
    SNAPPY(2),
    LZ4(3),
    ZSTD(4);

    private static final BatchCodec[] BY_ID = values();

    private final int id;

    BatchCodec(int id) {
        this.id = id;
    }

    public static BatchCodec withId(int id) {
        if (id < 0 || id >= BY_ID.length) {
            throw WholeBatch.malformed("expected a codec from 0 to 4, found " + id);
        }
        return BY_ID[id];
    }

    public int id() {
        return id;
    }

    /** Whether this process has a library that compresses in this way. */
    public boolean canCompress() {
        return this == NONE || this == GZIP;
    }

    /** Whether this process has a library that decompresses this. */
    public boolean canDecompress() {
        return canCompress();
    }

    /** Compresses the remaining bytes, without moving the buffer's position. */
    public ByteBuffer compress(ByteBuffer plain) {
        if (this == NONE) {
            return plain.slice();
        }
        require(canCompress());
        var bytes = new ByteArrayOutputStream();
        try (var out = new GZIPOutputStream(bytes)) {
            out.write(copyOf(plain));
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return ByteBuffer.wrap(bytes.toByteArray());
    }

    /**
     * Decompresses the remaining bytes, without moving the buffer's position.
     *
     * @throws IllegalArgumentException unless the result has exactly this length
     */
    public ByteBuffer decompress(ByteBuffer compressed, int plainBytes) {
        require(canDecompress());
        ByteBuffer plain = compressed.slice();
        if (this == GZIP) {
            try (var in = new GZIPInputStream(new ByteArrayInputStream(copyOf(compressed)))) {
                plain = ByteBuffer.wrap(in.readNBytes(plainBytes + 1));
            } catch (IOException invalid) {
                throw WholeBatch.malformed("it is not valid gzip data: " + invalid.getMessage());
            }
        }
        if (plain.remaining() != plainBytes) {
            throw WholeBatch.malformed(
                    "expected %d bytes, found %d".formatted(plainBytes, plain.remaining()));
        }
        return plain;
    }

    private void require(boolean hasLibrary) {
        if (!hasLibrary) {
            throw new IllegalStateException("the library for " + this + " is missing");
        }
    }

    private static byte[] copyOf(ByteBuffer buffer) {
        var bytes = new byte[buffer.remaining()];
        buffer.get(buffer.position(), bytes);
        return bytes;
    }
}
