package io.walrus.wal.disk;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.zip.Adler32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The JDK accepts a mapped buffer like any other. CI also runs this on Java 21, 23 and 25. */
@Tag("jdk")
final class MapperTest {
    private static final byte[] CONTENT = "mapped bytes".getBytes(US_ASCII);

    @TempDir private Path dir;

    /** All versions before 25 must map files in the same way, so each can stand for the others. */
    static IntStream javaVersions() {
        int running = Runtime.version().feature();
        return running < 25 ? IntStream.range(17, 25) : IntStream.of(running);
    }

    @ParameterizedTest
    @MethodSource("javaVersions")
    void mappedBytesCanBeChecksummed(int javaVersion) throws IOException {
        Mapper.Mapping mapping = map(javaVersion);
        for (Checksum checksum : List.of(new CRC32C(), new Adler32())) {
            checksum.update(CONTENT);
            long expected = checksum.getValue();
            checksum.reset();

            checksum.update(mapping.bytes().duplicate());

            assertThat(checksum.getValue()).isEqualTo(expected);
        }
        mapping.unmap().run();
    }

    @ParameterizedTest
    @MethodSource("javaVersions")
    void otherThreadsCanWriteMappedBytesToAFileAndUnmapThem(int javaVersion) throws Exception {
        Mapper.Mapping mapping = map(javaVersion);
        ByteBuffer bytes = mapping.bytes();
        Path copy = dir.resolve("copy");

        try (var channel = AsynchronousFileChannel.open(copy, CREATE, WRITE)) {
            while (bytes.hasRemaining()) {
                channel.write(bytes, bytes.position()).get();
            }
        }
        CompletableFuture.runAsync(mapping.unmap()).get();

        assertThat(copy).hasBinaryContent(CONTENT);
    }

    private Mapper.Mapping map(int javaVersion) throws IOException {
        Path file = Files.write(dir.resolve("mapped"), CONTENT);
        try (var channel = FileChannel.open(file, READ, WRITE)) {
            return Mapper.find(javaVersion)
                    .orElseThrow()
                    .map(channel, MapMode.READ_WRITE, CONTENT.length);
        }
    }
}
