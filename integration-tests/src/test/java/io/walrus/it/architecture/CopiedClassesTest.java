package io.walrus.it.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/**
 * The client, the log engine and the metadata are separate libraries that depend on no other
 * module. A few small classes therefore exist twice, and a fix must reach both copies.
 */
class CopiedClassesTest {

    private static final Path ROOT = Path.of(System.getProperty("walrus.root", ".."));

    @Test
    void hostLookupsAreTheSameInTheClientAndTheMetadata() throws IOException {
        assertThat(code("raft-metadata", "metadata/raft/transport/HostLookups"))
                .isEqualTo(code("client-sdk", "client/connection/HostLookups"));
    }

    @Test
    void keepAliveIsTheSameInTheClientAndTheMetadata() throws IOException {
        assertThat(code("raft-metadata", "metadata/raft/transport/KeepAlive"))
                .isEqualTo(code("client-sdk", "internal/KeepAlive"));
    }

    @Test
    void fullDiskIsTheSameInTheLogAndTheMetadata() throws IOException {
        assertThat(code("raft-metadata", "metadata/raft/storage/FullDisk"))
                .isEqualTo(
                        code("wal", "wal/disk/FullDisk")
                                .replace(
                                        "Platform.CURRENT == Platform.LINUX",
                                        "DurableFile.IS_LINUX"));
    }

    private static String code(String module, String name) throws IOException {
        String source =
                Files.readString(
                        ROOT.resolve(module + "/src/main/java/io/walrus/" + name + ".java"));
        return source.substring(source.indexOf("final class "));
    }
}
