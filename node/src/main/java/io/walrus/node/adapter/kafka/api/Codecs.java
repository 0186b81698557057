package io.walrus.node.adapter.kafka.api;

import io.walrus.internal.NativeLibraries;
import io.walrus.internal.ZstdLibrary;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.kafka.common.record.internal.CompressionType;

/**
 * Reports which compression libraries are missing. They have native code and cannot be relocated,
 * so an embedded node uses those of its application, which normally come with kafka-clients.
 */
public final class Codecs {

    private record Library(CompressionType type, String artifact, boolean isUsable) {}

    private static final List<Library> MISSING =
            List.of(
                            new Library(
                                    CompressionType.SNAPPY,
                                    "org.xerial.snappy:snappy-java",
                                    exists("org.xerial.snappy.SnappyInputStream")),
                            new Library(
                                    CompressionType.LZ4,
                                    "at.yawk.lz4:lz4-java",
                                    exists("net.jpountz.lz4.LZ4Factory")),
                            new Library(
                                    CompressionType.ZSTD,
                                    ZstdLibrary.ARTIFACT,
                                    ZstdLibrary.isUsable()))
                    .stream()
                    .filter(library -> !library.isUsable())
                    .toList();

    private Codecs() {}

    /** Returns what to add to the class path if batches of this type cannot be read. */
    public static Optional<String> adviceFor(CompressionType type) {
        return MISSING.isEmpty()
                ? Optional.empty()
                : advice(MISSING.stream().filter(library -> library.type() == type).toList());
    }

    /** Returns what to add to the class path if any library is missing. */
    public static Optional<String> advice() {
        return advice(MISSING);
    }

    private static Optional<String> advice(List<Library> missing) {
        if (missing.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                "this node refuses Kafka batches that are compressed with %s; to accept them, add %s to its class path, and %s"
                        .formatted(
                                missing.stream()
                                        .map(library -> library.type().name)
                                        .collect(Collectors.joining(", ")),
                                missing.stream()
                                        .map(Library::artifact)
                                        .collect(Collectors.joining(", ")),
                                NativeLibraries.ADVICE));
    }

    private static boolean exists(String className) {
        try {
            Class.forName(className, false, Codecs.class.getClassLoader());
            return true;
        } catch (ClassNotFoundException | LinkageError absent) {
            return false;
        }
    }
}
