package io.walrus.wal.commit;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.disk.DiskFile;
import io.walrus.wal.disk.RealDisk;
import io.walrus.wal.format.JournalHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** On a real file system, where direct I/O refuses all that is not aligned. */
final class JournalWriterTest {
    private static final int[] LENGTHS = {8, 3_064, 4_096, 232, 4_096, 0, 1_200_008, 3_000, 3_000};

    /** A file that ends within a block is written through the page cache. */
    @ParameterizedTest
    @ValueSource(ints = {2 << 20, (2 << 20) + 8})
    void writesOfAnyLengthKeepAllBytesBeforeThem(int size, @TempDir Path dir) throws IOException {
        var bytes = new byte[size];
        new Random(1).nextBytes(bytes);
        var disk = new RealDisk();
        int end = JournalHeader.BYTES;
        Path path = Files.write(dir.resolve("journal"), writtenUpTo(bytes, end));
        try (DiskFile file = disk.open(path);
                var writer = new JournalWriter(disk)) {
            writer.begin(path, file, size);
            for (int length : LENGTHS) {
                writer.writeAndForce(end, ByteBuffer.wrap(bytes, end, length));
                end += length;
                assertThat(Arrays.mismatch(Files.readAllBytes(path), writtenUpTo(bytes, end)))
                        .isNegative();
            }
            writer.writeAndForce(end, ByteBuffer.wrap(bytes, end, size - end));
        }
        assertThat(Arrays.mismatch(Files.readAllBytes(path), bytes)).isNegative();
    }

    private static byte[] writtenUpTo(byte[] bytes, int end) {
        return Arrays.copyOf(Arrays.copyOf(bytes, end), bytes.length);
    }
}
