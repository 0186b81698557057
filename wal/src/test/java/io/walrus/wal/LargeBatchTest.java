package io.walrus.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.wal.format.DirectoryFormat;
import io.walrus.wal.sim.SimulatedDisk;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Batches of more than 2,000 entries, which need format 2. */
final class LargeBatchTest {

    private static final WalOptions OPTIONS =
            WalOptions.in(Path.of("/log").toAbsolutePath()).fsync(FsyncPolicy.each());
    private static final Instant TIME = Instant.parse("2026-01-02T03:04:05Z");
    private static final int COUNT = 9_000;

    @Test
    void onlyALargeBatchRaisesTheFormat() {
        var disk = new SimulatedDisk(1);
        try (Wal wal = Wal.open(OPTIONS, disk)) {
            append(wal, 2_000);
            assertThat(formatOf(disk)).isEqualTo(1);
            assertThat(wal.tryAppendBatchAsync("t", numbers(COUNT), TIME)).isEmpty();

            append(wal, COUNT);

            assertThat(formatOf(disk)).isEqualTo(2);
            assertThat(wal.readAt("t", 2_000 + 8_999, 100).get(0).payload().get(0))
                    .isEqualTo((byte) 8_999);
            assertThatThrownBy(() -> append(wal, 200_001))
                    .hasMessageContaining("between 1 and 200000 entries, got 200001");
        }
    }

    @Test
    void powerCutLeavesAllOfTheBatchOrNothingAndNeverAnOlderFormat() {
        boolean wasStored = false;
        for (int calls = 0; !wasStored; calls++) {
            var disk = new SimulatedDisk(calls);
            try (Wal wal = Wal.open(OPTIONS, disk)) {
                append(wal, 1);
                disk.cutPowerAfter(calls);
                append(wal, COUNT);
                wasStored = true;
            } catch (WalException | CompletionException failed) {
                assertThat(disk.isOff()).isTrue();
            }
            SimulatedDisk after = disk.crash(calls);
            try (Wal wal = Wal.open(OPTIONS, after)) {
                assertThat(wal.endOffset("t"))
                        .isIn(wasStored ? List.of(1L + COUNT) : List.of(1L, 1L + COUNT));
                assertThat(wal.endOffset("t") == 1 || formatOf(after) == 2).isTrue();
            }
        }
    }

    private static void append(Wal wal, int count) {
        wal.appendBatchAsync("t", numbers(count), TIME).toCompletableFuture().join();
    }

    private static List<ByteBuffer> numbers(int count) {
        return IntStream.range(0, count)
                .mapToObj(n -> ByteBuffer.wrap(new byte[] {(byte) n}))
                .toList();
    }

    private static int formatOf(SimulatedDisk disk) {
        byte[] mark =
                Objects.requireNonNull(
                        disk.files().get(OPTIONS.directory().resolve("format.walrus")));
        return DirectoryFormat.versionIn(ByteBuffer.wrap(mark).order(ByteOrder.LITTLE_ENDIAN));
    }
}
