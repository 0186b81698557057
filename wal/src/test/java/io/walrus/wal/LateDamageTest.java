package io.walrus.wal;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

import io.walrus.wal.sim.SimulatedDisk;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A batch that was read intact may be damaged afterwards, while the log is still open. */
final class LateDamageTest {

    private static final String TOPIC = "orders";
    private static final String MARK = "second entry";
    private static final WalOptions OPTIONS =
            WalOptions.in(Path.of("/data/log").toAbsolutePath()).backend(Backend.MAPPED);

    private final SimulatedDisk disk = new SimulatedDisk(1);

    @Test
    void smallBatchIsVerifiedAtEveryRead() {
        try (Wal wal = openWithBatchDamagedAfterARead(100)) {
            assertDamaged(wal);
        }
    }

    @Test
    void largeBatchIsVerifiedAgainAfterAMoment() {
        try (Wal wal = openWithBatchDamagedAfterARead(100_000)) {
            await().untilAsserted(() -> assertDamaged(wal));
        }
    }

    private Wal openWithBatchDamagedAfterARead(int firstEntryBytes) {
        try (Wal wal = Wal.open(OPTIONS, disk)) {
            wal.appendBatch(
                    TOPIC,
                    List.of(
                            ByteBuffer.allocate(firstEntryBytes),
                            ByteBuffer.wrap(MARK.getBytes(ISO_8859_1))));
        }
        Wal wal = Wal.open(OPTIONS, disk);
        assertThat(wal.readAt(TOPIC, 0, 1 << 20)).hasSize(2);
        disk.files(file -> file.toString().contains("streams"))
                .forEach(
                        (file, bytes) -> {
                            int at = new String(bytes, ISO_8859_1).indexOf(MARK);
                            if (at >= 0) {
                                disk.flipBit(file, 8L * at);
                            }
                        });
        return wal;
    }

    private static void assertDamaged(Wal wal) {
        assertThatExceptionOfType(WalException.class)
                .isThrownBy(() -> wal.readAt(TOPIC, 1, 1 << 20))
                .extracting(WalException::kind)
                .isEqualTo(WalException.Kind.DAMAGED);
    }
}
