package io.walrus.wal.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.walrus.wal.Wal;
import io.walrus.wal.WalException;
import io.walrus.wal.WalOptions;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A file that a later version wrote is refused by name, and nothing is touched. */
class NewerVersionTest {

    private static final int VERSION_AT = 8;

    @TempDir private Path dir;

    /**
     * @param copyBytes where the header's second copy is; 0 if it has one only
     * @param summed bytes under the checksum, which follows them
     * @param more what else is under the checksum
     */
    @ParameterizedTest
    @CsvSource({
        "closed, format.walrus, 32, 24, ''",
    })
    void isRefusedAndTheDirectoryStaysAsItWas(
            String log, String name, int copyBytes, int summed, String more) throws IOException {
        new Golden("v1/" + log).unpack(dir);
        Path file = dir.resolve(name);
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file)).order(ByteOrder.LITTLE_ENDIAN);
        for (int at = 0; at <= copyBytes; at += Math.max(copyBytes, 1)) {
            assertThat(bytes.getInt(at + summed)).isEqualTo(sum(bytes, at, summed, more));
            bytes.putInt(at + VERSION_AT, 99);
            bytes.putInt(at + summed, sum(bytes, at, summed, more));
        }
        Files.write(file, bytes.array());
        Map<String, ByteBuffer> before = contents();

        WalException refused =
                catchThrowableOfType(
                        WalException.class, () -> Wal.open(WalOptions.in(dir)).close());

        assertThat(refused).as("the refusal of %s", name).isNotNull();
        assertThat(refused.kind()).isEqualTo(WalException.Kind.NEWER_VERSION);
        assertThat(refused)
                .hasMessageContaining(
                        dir + " has format 99, but this version reads only formats up to 3")
                .hasMessageContaining("Use the version of Walrus that wrote it");
        assertThat(contents()).isEqualTo(before);
    }

    private static int sum(ByteBuffer bytes, int at, int length, String more) {
        var crc = new CRC32C();
        crc.update(bytes.slice(at, length));
        crc.update(HexFormat.of().parseHex(more));
        return (int) crc.getValue();
    }

    private Map<String, ByteBuffer> contents() throws IOException {
        var found = new TreeMap<String, ByteBuffer>();
        try (Stream<Path> files = Files.walk(dir)) {
            for (Path file : files.toList()) {
                found.put(
                        dir.relativize(file).toString(),
                        ByteBuffer.wrap(
                                Files.isDirectory(file) ? new byte[0] : Files.readAllBytes(file)));
            }
        }
        return found;
    }
}
