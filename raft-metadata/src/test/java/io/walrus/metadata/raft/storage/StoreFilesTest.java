package io.walrus.metadata.raft.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.BootHistory;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class StoreFilesTest {
    private static final long LATEST = 123145302331234L;
    private static final BootHistory BOOTS = new BootHistory(1, List.of(70368744190009L, LATEST));

    @TempDir Path directory;

    @Test
    void filesHaveFormatOne() throws IOException {
        StoreFiles files = new StoreFiles(directory);
        StoreFiles.Rejoin rejoin = new StoreFiles.Rejoin("c", List.of("h:1", "h:2"));

        files.save(BOOTS);
        files.save(rejoin);

        for (String name : List.of("boots.json", "rejoin.json")) {
            try (InputStream golden = getClass().getResourceAsStream("/format-1/" + name)) {
                assertThat(directory.resolve(name))
                        .hasContent(new String(requireNonNull(golden).readAllBytes(), UTF_8));
            }
        }
        assertThat(files.boots(inBoot(LATEST))).isEqualTo(BOOTS);
        assertThat(files.rejoin()).contains(rejoin);
    }

    @Test
    void historyThatIsMissingDamagedOrBehindIsRebuiltFromTheIdentity() throws IOException {
        StoreFiles files = new StoreFiles(directory);
        assertThat(files.boots(inBoot(7))).isEqualTo(BootHistory.upTo(7));

        files.save(BOOTS);
        assertThat(files.boots(inBoot(LATEST + 1))).isEqualTo(BootHistory.upTo(LATEST + 1));

        Files.writeString(directory.resolve("boots.json"), "{");
        assertThat(files.boots(inBoot(LATEST))).isEqualTo(BootHistory.upTo(LATEST));
    }

    private static StoreIdentity inBoot(long boot) {
        return new StoreIdentity("c", "s", 1, "h:1", StoreIdentity.Stage.MEMBER, boot);
    }
}
