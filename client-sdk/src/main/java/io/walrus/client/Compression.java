package io.walrus.client;

import io.walrus.internal.BatchCodec;
import io.walrus.internal.NativeLibraries;
import java.util.Locale;

/**
 * How a client compresses the entries that it appends. Readers need neither this setting nor its
 * library.
 *
 * @see WalrusClientOptions#setCompression
 */
public enum Compression {
    /** Entries are sent as they are. */
    NONE,

    /** Needs no library, but is the slowest. */
    GZIP,

    /** Needs {@code org.xerial.snappy:snappy-java}. */
    SNAPPY,

    /** Needs {@code at.yawk.lz4:lz4-java}. */
    LZ4,

    /** Needs {@code com.github.luben:zstd-jni}. */
    ZSTD;

    private BatchCodec codec() {
        return BatchCodec.valueOf(name());
    }

    Compression requireLibrary() {
        if (this != NONE && !codec().canCompress()) {
            throw new IllegalArgumentException(
                    "%s compression needs %s, which is missing or cannot be loaded; add it to the class path and %s, or use gzip"
                            .formatted(
                                    name().toLowerCase(Locale.ROOT),
                                    codec().artifact(),
                                    NativeLibraries.ADVICE));
        }
        return this;
    }
}
