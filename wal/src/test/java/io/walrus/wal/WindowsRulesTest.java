package io.walrus.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.Setups.Setup;
import io.walrus.wal.disk.WindowsDisks;
import io.walrus.wal.format.LogLayout;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The log never replaces, deletes or shortens a file that Windows would consider in use. */
class WindowsRulesTest {

    private static final int ENTRIES = 1_500;

    private final WindowsDisks windows = new WindowsDisks();

    @TempDir private Path dir;

    static Stream<Setup> setups() {
        return Stream.of(
                new Setup("mapped each", Backend.AUTO, FsyncPolicy.each()),
                new Setup("mapped none", Backend.AUTO, FsyncPolicy.none()),
                new Setup("channel each", Backend.FILE_CHANNEL, FsyncPolicy.each()));
    }

    @AfterEach
    void nothingWasRefused() {
        assertThat(windows.violations()).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("setups")
    void topicsAreWrittenReadTruncatedDeletedAndReopened(Setup setup) {
        String text = "x".repeat(1_000);
        try (Wal wal = Wal.open(setup.options(dir), windows.strict())) {
            for (String topic : List.of("orders", "Orders", "nul")) {
                for (int i = 0; i < ENTRIES; i += 10) {
                    wal.appendBatch(topic, Collections.nCopies(10, Setups.buffer(topic + text)));
                }
                assertThat(Setups.textsFrom(wal, topic, 0)).hasSize(ENTRIES);
            }
            wal.truncateBefore("orders", ENTRIES - 100);
            wal.delete("nul");
        }
        try (Wal wal = Wal.open(setup.options(dir), windows.strict())) {
            assertThat(Setups.textsFrom(wal, "orders", ENTRIES - 100))
                    .hasSize(100)
                    .containsOnly("orders" + text);
            assertThat(Setups.textsFrom(wal, "Orders", 0))
                    .hasSize(ENTRIES)
                    .containsOnly("Orders" + text);
        }
    }

    @Test
    void damagedCatalogIsReplacedAfterAFailure() throws IOException {
        try (Wal wal = Wal.open(WalOptions.in(dir), windows.strict())) {
            wal.append("orders", Setups.bytes("milk"));
        }
        Files.createFile(dir.resolve(LogLayout.FAILURE_MARK));
        Path catalog = dir.resolve(LogLayout.CATALOG);
        String intact = Files.readString(catalog, StandardCharsets.ISO_8859_1);
        Files.writeString(
                catalog, intact.replaceFirst("orders", "broken"), StandardCharsets.ISO_8859_1);

        try (Wal wal = Wal.open(WalOptions.in(dir), windows.strict())) {
            assertThat(Setups.textsFrom(wal, "orders", 0)).containsExactly("milk");
        }
        assertThat(catalog).content(StandardCharsets.ISO_8859_1).doesNotContain("broken");
    }
}
