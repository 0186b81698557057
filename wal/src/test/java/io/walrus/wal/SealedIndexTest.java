package io.walrus.wal;

import static io.walrus.wal.LogOnDisk.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.LongSummaryStatistics;
import java.util.Objects;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.Test;

/** A sealed topic has no index in memory, so its files are searched. */
final class SealedIndexTest {
    private static final int ENTRIES = 10_000;

    private final LogOnDisk log = new LogOnDisk(FsyncPolicy.none(), Backend.MAPPED, 1 << 20);

    @Test
    void entriesAreFoundInAnyOrderAfterASealAndAfterARestart() {
        log.appendTexts(0, ENTRIES);
        log.wal.seal(TOPIC);
        readBackwards();
        log.closeAndOpen();
        readBackwards();
        log.wal.close();
    }

    @Test
    void firstSeekAfterARestartReadsLittleOfALargeFile() {
        log.wal.close();
        var large = new LogOnDisk(FsyncPolicy.none(), Backend.FILE_CHANNEL, 4 << 20);
        for (int n = 0; n < 5_000; n++) {
            large.wal.append(TOPIC, new byte[1_000]);
        }
        large.wal.seal(TOPIC);
        large.closeAndOpen();
        long before = large.disk.calls();
        assertThat(large.wal.readAt(TOPIC, 4_321, 1)).hasSize(1);
        assertThat(large.disk.calls() - before).isLessThan(16);
        large.wal.close();
    }

    @Test
    void firstSeekAmongSimilarEntriesProbesFewPlaces() {
        assertThat(callsOfFirstSeeks(n -> 900 + n * 773 % 200).getAverage()).isLessThan(4);
    }

    @Test
    void firstSeekAmongVeryDifferentEntriesStillBisects() {
        assertThat(callsOfFirstSeeks(n -> n < 1_000 ? 10_000 : 1).getMax()).isLessThan(24);
    }

    /** Counts the disk's calls for each of several seeks, in a file that is not the newest. */
    private LongSummaryStatistics callsOfFirstSeeks(IntUnaryOperator bytesOfEntry) {
        log.wal.close();
        var large = new LogOnDisk(FsyncPolicy.none(), Backend.FILE_CHANNEL, 16 << 20);
        for (int n = 0; n < 15_000; n++) {
            large.wal.append(TOPIC, new byte[bytesOfEntry.applyAsInt(n)]);
        }
        for (int n = 0; n < 8_000; n++) {
            large.wal.append(TOPIC, new byte[1_000]);
        }
        large.wal.seal(TOPIC);
        large.closeAndOpen();
        var calls = new LongSummaryStatistics();
        for (int offset = 14_500; offset > 0; offset -= 700) {
            long before = large.disk.calls();
            assertThat(large.wal.readAt(TOPIC, offset, 1).get(0).bytes())
                    .hasSize(bytesOfEntry.applyAsInt(offset));
            calls.accept(large.disk.calls() - before);
        }
        large.wal.close();
        return calls;
    }

    @Test
    void repeatedSeeksDoNotRepeatTheirProbes() {
        log.wal.close();
        var large = new LogOnDisk(FsyncPolicy.none(), Backend.FILE_CHANNEL, 4 << 20);
        for (int n = 0; n < 2_000; n++) {
            large.wal.append(TOPIC, new byte[4_000 + n]);
        }
        large.wal.seal(TOPIC);
        large.closeAndOpen();
        long calls = 0;
        for (int round = 0; round < 3; round++) {
            long before = large.disk.calls();
            for (int n = 0; n < 500; n++) {
                int offset = n * 773 % 2_000;
                assertThat(large.wal.readAt(TOPIC, offset, 1).get(0).bytes())
                        .hasSize(4_000 + offset);
            }
            calls = large.disk.calls() - before;
        }
        assertThat(calls).isLessThan(2 * 500);
        large.wal.close();
    }

    @Test
    void payloadWithACopyOfItsOwnFileDoesNotMisleadTheSearch() {
        log.wal.append(TOPIC, new byte[20_000]);
        log.appendTexts(1, 100);
        byte[] file = Objects.requireNonNull(log.disk.files().get(log.lastFile()));
        for (int copy = 0; copy < 3; copy++) {
            log.wal.append(TOPIC, Arrays.copyOf(file, 8_000));
        }
        log.wal.seal(TOPIC);
        for (int offset = 1; offset < 100; offset += 7) {
            log.closeAndOpen();
            assertThat(log.wal.verify(TOPIC, offset, 1 << 20)).isEqualTo(103);
            assertThat(Setups.textsFrom(log.wal, TOPIC, offset))
                    .hasSize(103 - offset)
                    .startsWith(LogOnDisk.text(offset));
        }
        log.wal.close();
    }

    private void readBackwards() {
        for (int offset = ENTRIES - 1; offset >= 0; offset -= 37) {
            assertThat(log.wal.readAt(TOPIC, offset, 1).get(0).bytes())
                    .isEqualTo(LogOnDisk.bytes(LogOnDisk.text(offset)));
        }
    }
}
