package io.walrus.node.storage.directory;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.Wal;
import io.walrus.wal.WalOptions;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DataDirectoryTest {
    @TempDir Path root;

    @Test
    void stampHasFormatOneAndTheLogEngineIgnoresIt() throws IOException {
        StoreStamp stamp = new StoreStamp("c", 3, "s", 70368744190009L);
        DataDirectory directory = new DataDirectory(root);
        Files.createDirectory(directory.metadata());

        directory.stamp(stamp);
        Wal.open(WalOptions.in(root.resolve("log"))).close();

        try (InputStream golden = getClass().getResourceAsStream("stamp-1.json")) {
            String expected = new String(requireNonNull(golden).readAllBytes(), UTF_8);
            assertThat(root.resolve("log/owner/stamp.json")).hasContent(expected);
            assertThat(root.resolve("metadata/stamp.json")).hasContent(expected);
        }
        assertThat(directory.logStamp()).contains(stamp);
    }
}
