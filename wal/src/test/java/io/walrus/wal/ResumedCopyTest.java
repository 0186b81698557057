package io.walrus.wal;

import static io.walrus.wal.SteppedLog.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.sim.SimulatedDisk;
import java.nio.ByteBuffer;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** A replica that copies entries again after a power cut gives them their original timestamps. */
final class ResumedCopyTest {

    private static final long START_MILLIS = 1_800_000_000_000L;
    private static final int ENTRIES = 8;

    @Test
    void framesThatThePowerCutTookDoNotRaiseLaterTimestamps() {
        copyAcrossPowerCuts(600);
    }

    @Test
    void fileThatHasLostAllItsFramesDoesNotRaiseLaterTimestamps() {
        copyAcrossPowerCuts(40_000);
    }

    private static void copyAcrossPowerCuts(int entryBytes) {
        WalOptions options =
                WalOptions.in(LogOnDisk.DIR)
                        .replica(true)
                        .fsync(FsyncPolicy.none())
                        .fileBytes(64 << 10)
                        .clock(
                                Clock.fixed(
                                        Instant.ofEpochMilli(START_MILLIS + 5_000),
                                        ZoneOffset.UTC));
        for (int seed = 0; seed < 60; seed++) {
            var before = new SteppedLog(options, new SimulatedDisk(seed));
            before.wal.create(TOPIC);
            copy(before.wal, seed % 2, entryBytes);
            before.wal.sync();
            copy(before.wal, ENTRIES, entryBytes);

            Wal after = before.openOn(before.disk.crash(seed)).wal;
            copy(after, ENTRIES, entryBytes);
            after.sync();

            assertThat(after.readAt(TOPIC, 0, 1 << 20))
                    .as("seed %d", seed)
                    .map(entry -> entry.timestampMillis() - START_MILLIS)
                    .isEqualTo(LongStream.range(0, ENTRIES).boxed().toList());
        }
    }

    private static void copy(Wal wal, int end, int entryBytes) {
        byte[] payload = new byte[entryBytes];
        Arrays.fill(payload, (byte) 'x');
        for (long offset = wal.endOffset(TOPIC); offset < end; offset++) {
            Instant time = Instant.ofEpochMilli(START_MILLIS + offset);
            var _ = wal.appendBatchAsync(TOPIC, List.of(ByteBuffer.wrap(payload)), time);
        }
    }
}
