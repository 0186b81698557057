package io.walrus.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.format.LogLayout;
import io.walrus.wal.sim.SimulatedDisk;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A power cut that loses unsynced sectors shortens a topic. It must not look like damage. */
class LostSectorTest {

    private static final String TOPIC = "orders";
    private static final WalOptions OPTIONS =
            WalOptions.in(Path.of("/data/log").toAbsolutePath())
                    .fsync(FsyncPolicy.none())
                    .backend(Backend.FILE_CHANNEL);

    /** The second frame starts here, so its header spans two sectors. */
    private static final int SECOND_FRAME_AT = 488;

    private static final int FILE_END = 3536;

    private SimulatedDisk disk = new SimulatedDisk(1);
    private Path firstFile;

    /** Writes a durable entry, an unsynced one after it, and another in the next file. */
    @BeforeEach
    void writeTwoFiles() {
        try (Wal wal = Wal.open(OPTIONS, disk)) {
            wal.append(TOPIC, payload(376));
        }
        try (Wal wal = Wal.open(OPTIONS, disk)) {
            wal.append(TOPIC, payload(3000));
            wal.append(TOPIC, payload(14_000));
            disk = disk.copy();
            assertThat(wal.endOffset(TOPIC)).isEqualTo(3);
        }
        firstFile = disk.files(path -> path.endsWith(LogLayout.streamFile(1))).firstKey();
        disk.truncate(firstFile, FILE_END);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "the start of a header, 488, 512",
        "everything after the start of a header, 512, 3536",
        "the short last sector of a trimmed file, 3072, 3536"
    })
    void theTopicEndsBeforeALostSector(String what, int from, int to) {
        byte[] bytes = Objects.requireNonNull(disk.files().get(firstFile));
        Arrays.fill(bytes, from, to, (byte) 0);
        disk.put(firstFile, bytes);

        assertThatTheTopicContinuesAfterItsFirstEntry();
    }

    @Test
    void theTopicEndsWithAFileThatWasCutAtItsMark() {
        disk.truncate(firstFile, SECOND_FRAME_AT);

        assertThatTheTopicContinuesAfterItsFirstEntry();
    }

    private void assertThatTheTopicContinuesAfterItsFirstEntry() {
        try (Wal wal = Wal.open(OPTIONS, disk)) {
            assertThat(wal.recovery().damages()).isEmpty();
            assertThat(wal.recovery().cuts()).isNotEmpty();
            assertThat(wal.append(TOPIC, payload(1))).isEqualTo(1);
        }
    }

    private static byte[] payload(int size) {
        var bytes = new byte[size];
        Arrays.fill(bytes, (byte) 'x');
        return bytes;
    }
}
