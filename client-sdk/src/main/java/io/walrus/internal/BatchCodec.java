package io.walrus.internal;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.zip.DataFormatException;

/** The compression of a {@link WholeBatch}, with Kafka's numbers and framing. Thread-safe. */
public enum BatchCodec {
    NONE(0, ""),
    GZIP(1, ""),
    SNAPPY(2, "org.xerial.snappy:snappy-java"),
    LZ4(3, "at.yawk.lz4:lz4-java"),
    ZSTD(4, ZstdLibrary.ARTIFACT);

    /**
     * The factor by which a rewrite or a backup may enlarge entries before it tries a more costly
     * form of compression.
     */
    public static final double GROWTH_MAX = 4.0 / 3;

    private static final BatchCodec[] BY_ID = values();

    private final int id;
    private final String artifact;

    BatchCodec(int id, String artifact) {
        this.id = id;
        this.artifact = artifact;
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

    /** The Maven coordinates of its fastest library, or an empty string if the JDK is enough. */
    public String artifact() {
        return artifact;
    }

    /** Whether this process has a library that compresses in this way. */
    public boolean canCompress() {
        return this == NONE || framing(true).canCompress();
    }

    /** Whether this process has a library that decompresses this. Every node has. */
    public boolean canDecompress() {
        return this == NONE || framing(true).canDecompress();
    }

    /** Compresses the remaining bytes, without moving the buffer's position. */
    public ByteBuffer compress(ByteBuffer plain) {
        require(canCompress());
        try {
            return this == NONE ? plain.slice() : framing(true).compress(onHeap(plain));
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    /**
     * Decompresses the remaining bytes, without moving the buffer's position.
     *
     * @throws IllegalArgumentException unless the result has exactly this length
     */
    public ByteBuffer decompress(ByteBuffer compressed, int plainBytes) {
        return decompress(compressed, plainBytes, byte[]::new);
    }

    /** Like the method above, to the start of an array of at least the requested length. */
    public ByteBuffer decompress(
            ByteBuffer compressed, int plainBytes, IntFunction<byte[]> arrays) {
        ByteBuffer plain =
                this == NONE
                        ? compressed.slice()
                        : decompressInto(compressed, arrays.apply(plainBytes));
        if (plain.remaining() != plainBytes) {
            throw WholeBatch.malformed(
                    "expected %d bytes, found %d".formatted(plainBytes, plain.remaining()));
        }
        return plain;
    }

    /**
     * Decompresses to the start of an array, if all of Kafka's consumers would get the same result.
     * {@link #NONE} returns a view of its input instead.
     *
     * @return nothing if the data is malformed, needs more room, or uses a feature that not every
     *     library has, such as several frames
     */
    public Optional<ByteBuffer> tryDecompress(ByteBuffer compressed, byte[] to) {
        if (this == NONE) {
            return Optional.of(compressed.slice());
        }
        try {
            ByteBuffer plain = decompressInto(compressed, to);
            return framing(true).isPortable(onHeap(compressed), plain.slice())
                    ? Optional.of(plain)
                    : Optional.empty();
        } catch (IOException | IllegalArgumentException invalid) {
            return Optional.empty();
        }
    }

    private ByteBuffer decompressInto(ByteBuffer compressed, byte[] to) {
        require(canDecompress());
        try {
            return ByteBuffer.wrap(
                    to, 0, framing(true).decompress(onHeap(compressed), to, to.length));
        } catch (IOException | DataFormatException | RuntimeException invalid) {
            // Each library has unchecked exceptions of its own.
            String why = Objects.requireNonNullElse(invalid.getMessage(), "it ends too early");
            throw WholeBatch.malformed(
                    "it is not valid %s data of %d bytes: %s".formatted(label(), to.length, why));
        }
    }

    Framing framing(boolean prefersNative) {
        return switch (this) {
            case NONE -> throw new IllegalStateException("uncompressed data has no framing");
            case GZIP -> new GzipFraming();
            case SNAPPY -> new SnappyFraming(prefersNative);
            case LZ4 -> new Lz4Framing(prefersNative);
            case ZSTD -> new ZstdFraming(prefersNative);
        };
    }

    private void require(boolean hasLibrary) {
        if (!hasLibrary) {
            throw new IllegalStateException(
                    "the library for %s is missing; add %s to the class path"
                            .formatted(label(), artifact));
        }
    }

    private String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    static ByteBuffer onHeap(ByteBuffer buffer) {
        return buffer.hasArray()
                ? buffer.slice()
                : ByteBuffer.allocate(buffer.remaining()).put(buffer.duplicate()).flip();
    }
}
