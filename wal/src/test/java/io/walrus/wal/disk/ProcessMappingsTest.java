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
import java.util.zip.Adler32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The JDK accepts a mapped buffer like any other. */
final class ProcessMappingsTest {
    private static final byte[] CONTENT = "mapped bytes".getBytes(US_ASCII);

    @TempDir private Path dir;

    @Test
    void mappedBytesCanBeChecksummed() throws IOException {
        MappedRegion mapping = map();
        for (Checksum checksum : List.of(new CRC32C(), new Adler32())) {
            checksum.update(CONTENT);
            long expected = checksum.getValue();
            checksum.reset();

            checksum.update(mapping.bytes().duplicate());

            assertThat(checksum.getValue()).isEqualTo(expected);
        }
        mapping.close();
    }

    @Test
    void otherThreadsCanWriteMappedBytesToAFileAndUnmapThem() throws Exception {
        MappedRegion mapping = map();
        ByteBuffer bytes = mapping.bytes();
        Path copy = dir.resolve("copy");

        try (var channel = AsynchronousFileChannel.open(copy, CREATE, WRITE)) {
            while (bytes.hasRemaining()) {
                channel.write(bytes, bytes.position()).get();
            }
        }
        CompletableFuture.runAsync(mapping::close).get();

        assertThat(copy).hasBinaryContent(CONTENT);
    }

    private MappedRegion map() throws IOException {
        Path file = Files.write(dir.resolve("mapped"), CONTENT);
        try (var channel = FileChannel.open(file, READ, WRITE)) {
            return ProcessMappings.ALL.map(channel, MapMode.READ_WRITE, CONTENT.length);
        }
    }
}
