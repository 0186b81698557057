package io.walrus.node.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.wal.Wal;
import io.walrus.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node marks streams with cursors, whose positions mean nothing. */
final class HeldStreamsTest {

    private static final int SLOT_BYTES = 64;

    @Test
    void markOutlastsDamageToItsPosition(@TempDir Path dir) throws IOException {
        try (Wal wal = Wal.open(WalOptions.in(dir))) {
            wal.create("segment");
            wal.commit("segment", "marked", 0);
        }
        Path cursors = dir.resolve("cursors.dat");
        byte[] bytes = Files.readAllBytes(cursors);
        Arrays.fill(bytes, SLOT_BYTES, 2 * SLOT_BYTES, (byte) 7);
        Files.write(cursors, bytes);

        try (Wal wal = Wal.open(WalOptions.in(dir))) {
            assertThatThrownBy(() -> wal.cursor("segment", "marked"))
                    .hasMessageContaining("damaged");
            assertThat(HeldStreams.hasCursor(wal, "segment", "marked")).isTrue();
            assertThat(HeldStreams.hasCursor(wal, "segment", "other")).isFalse();
        }
    }
}
