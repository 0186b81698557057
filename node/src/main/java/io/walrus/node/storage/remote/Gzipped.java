package io.walrus.node.storage.remote;

import io.walrus.internal.store.ObjectStore;
import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.metadata.codec.MetadataFormatException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Optional;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/** A versioned document of {@link MetadataCodec} in a gzip member, which supplies the checksum. */
record Gzipped<T>(String name, Class<T> type, int bytesMax) {
    byte[] encode(T value) throws IOException {
        var bytes = new ByteArrayOutputStream();
        try (var out = new GZIPOutputStream(bytes)) {
            out.write(new MetadataCodec().encode(name, value));
        }
        return bytes.toByteArray();
    }

    /** Like {@link #decode}, and also returns empty if a working store lacks the object. */
    Optional<T> read(ObjectStore store, String key) throws IOException {
        return store.find(key, bytesMax).flatMap(this::decode);
    }

    /** Returns empty if the bytes are damaged, or from a newer release. */
    Optional<T> decode(byte[] bytes) {
        try (var in = new GZIPInputStream(new ByteArrayInputStream(bytes))) {
            return Optional.of(new MetadataCodec().decode(name, type, in.readNBytes(bytesMax)));
        } catch (IOException | MetadataFormatException damaged) {
            return Optional.empty();
        }
    }
}
