package io.walrus.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.wal.proof.ManualClock;
import io.walrus.wal.sim.LogPaths;
import io.walrus.wal.sim.SimulatedDisk;
import io.walrus.wal.sim.SimulatedRuntime;
import io.walrus.wal.thread.EngineRuntime;
import io.walrus.wal.thread.ThreadedRuntime;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A wrong system clock neither deletes young entries nor keeps old ones permanently. */
final class WrongClockTest {

    private static final String TOPIC = "events";
    private static final Duration AGE = Duration.ofHours(1);
    private static final Duration YEAR = Duration.ofDays(365);
    private static final Duration MOMENT = Duration.ofSeconds(5);

    private final ManualClock clock = new ManualClock();
    private final SimulatedDisk disk = new SimulatedDisk(1);
    private final ManualTasks tasks = new ManualTasks();
    private Wal wal = open();

    @AfterEach
    void close() {
        wal.close();
    }

    @Test
    void aClockThatIsBrieflyAheadDeletesNothing() {
        appendFiles();
        clock.turn(YEAR);
        pass(Duration.ofMinutes(9));
        clock.turn(YEAR.negated());
        pass(MOMENT);
        assertThat(wal.startOffset(TOPIC)).isZero();

        pass(AGE);
        assertThat(wal.entryCount(TOPIC)).isZero();
    }

    @Test
    void aJumpAheadThatLastsIsAccepted() {
        append();
        reopen();
        clock.turn(YEAR);
        pass(Duration.ofMinutes(11));
        assertThat(wal.entryCount(TOPIC)).isZero();
    }

    @Test
    void aClockThatIsBrieflyBehindDatesNothingInThePast() {
        long rightMillis = clock.millis();
        clock.turn(YEAR.negated());
        appendFiles();
        clock.turn(YEAR);
        reopen();
        pass(MOMENT);
        assertThat(wal.startOffset(TOPIC)).isZero();
        assertThat(timestampOf(0)).isEqualTo(rightMillis);
    }

    @Test
    void aClockThatIsBehindAtOpeningDoesNotAgeEarlierEntries() {
        Instant first = clock.instant();
        append();
        clock.turn(YEAR.negated());
        reopen();
        append();
        clock.turn(YEAR);
        reopen();
        pass(MOMENT);
        assertThat(wal.startOffset(TOPIC)).isZero();
        assertThat(wal.offsetAtTime(TOPIC, first)).hasValue(0);
    }

    @Test
    void aClockThatIsBehindAtOpeningDoesNotAgeNewEntries() {
        clock.turn(YEAR.negated());
        reopen();
        append();
        clock.turn(YEAR);
        pass(AGE.minus(MOMENT));
        assertThat(wal.startOffset(TOPIC)).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void entriesAfterAClockWasAheadGetTheRightTimeAndExpire(boolean restarts) {
        append();
        appendInTheFuture();
        for (long offset = 2; offset < 4; offset++) {
            if (restarts) {
                reopen();
            }
            assertThat(timestampOf(append())).isEqualTo(clock.millis());
            pass(MOMENT);
        }
        assertThat(disk.sizes().keySet())
                .filteredOn(path -> LogPaths.isBelow(path, "streams"))
                .as("one step back starts one file")
                .hasSize(2);
        pass(AGE.minusMinutes(1));
        assertThat(wal.startOffset(TOPIC)).isZero();

        pass(Duration.ofMinutes(1));
        assertThat(wal.entryCount(TOPIC)).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFutureEntryAtTheEndExpires(boolean isSealed) {
        appendInTheFuture();
        if (isSealed) {
            wal.seal(TOPIC);
        }
        reopen();
        pass(AGE.minus(MOMENT));
        assertThat(wal.entryCount(TOPIC)).isOne();

        pass(Duration.ofMinutes(1));
        assertThat(wal.entryCount(TOPIC)).isZero();
    }

    @Test
    void aSealedTopicKeepsItsAgeWhenTheLogIsReopened() {
        append();
        pass(AGE.dividedBy(2));
        append();
        wal.seal(TOPIC);
        reopen();
        pass(AGE.minus(MOMENT));
        assertThat(wal.entryCount(TOPIC)).isEqualTo(2);

        pass(Duration.ofMinutes(1));
        assertThat(wal.entryCount(TOPIC)).isZero();
    }

    @Test
    void aSearchIsNotMisledByFutureEntries() {
        List<Instant> times = new ArrayList<>();
        for (int offset = 0; offset < 12; offset++) {
            times.add(clock.instant());
            if (offset % 4 == 2) {
                appendInTheFuture();
            } else {
                append();
                pass(MOMENT);
            }
        }
        reopen();
        for (int offset = 0; offset < 12; offset++) {
            // The future entry may have been appended as late as its successor.
            long expected = offset % 4 == 3 ? offset - 1 : offset;
            assertThat(wal.offsetAtTime(TOPIC, times.get(offset))).hasValue(expected);
        }
        assertThat(wal.offsetAtTime(TOPIC, clock.instant())).isEmpty();
    }

    @Test
    void aSmallStepBackDoesNotMakeTimestampsDecrease() {
        append();
        clock.turn(Duration.ofSeconds(-59));
        reopen();
        assertThat(timestampOf(append())).isEqualTo(timestampOf(0));
    }

    @Test
    void givenTimestampsStepBackOnlyFromTheFuture() {
        Instant now = clock.instant();
        for (Instant time : List.of(now, now.minus(AGE), now.plus(YEAR), now)) {
            wal.appendBatchAsync(TOPIC, List.of(ByteBuffer.allocate(1)), time);
            pass(MOMENT);
        }

        assertThat(timestampOf(1)).isEqualTo(now.toEpochMilli());
        assertThat(timestampOf(3)).isEqualTo(now.toEpochMilli());
        assertThat(wal.offsetAtTime(TOPIC, now.plusSeconds(1))).isEmpty();
    }

    @Test
    void onlyTheSystemClockIsDoubted() {
        var runtime = new ThreadedRuntime();
        assertThat(runtime.isSystemClock(WalOptions.in(LogOnDisk.DIR).clock())).isTrue();
        assertThat(runtime.isSystemClock(Clock.system(ZoneId.of("Asia/Tokyo")))).isTrue();
        assertThat(runtime.isSystemClock(clock)).isFalse();
    }

    /** Opens a log that takes the manual clock for the system's. */
    private Wal open() {
        var simulated = new SimulatedRuntime(tasks, 1);
        var runtime =
                (EngineRuntime)
                        Proxy.newProxyInstance(
                                EngineRuntime.class.getClassLoader(),
                                new Class<?>[] {EngineRuntime.class},
                                (proxy, method, arguments) ->
                                        method.getName().equals("isSystemClock")
                                                ? true
                                                : method.invoke(simulated, arguments));
        WalOptions options =
                WalOptions.in(LogOnDisk.DIR)
                        .fsync(FsyncPolicy.none())
                        .clock(clock)
                        .retention(Retention.ofAge(AGE));
        return Wal.open(options, disk, runtime);
    }

    private void reopen() {
        wal.close();
        wal = open();
    }

    /** Moves the wall clock and the monotonic clock together, a second at a time. */
    private void pass(Duration time) {
        Duration step = Duration.ofSeconds(1);
        for (long second = 0; second < time.toSeconds(); second++) {
            clock.turn(step);
            tasks.advance(step);
        }
    }

    private long append() {
        return wal.append(TOPIC, new byte[10]);
    }

    private void appendFiles() {
        for (int n = 0; n < 10; n++) {
            wal.append(TOPIC, new byte[10_000]);
        }
    }

    private void appendInTheFuture() {
        clock.turn(YEAR);
        append();
        clock.turn(YEAR.negated());
        pass(MOMENT);
    }

    private long timestampOf(long offset) {
        return wal.readAt(TOPIC, offset, 1).get(0).timestampMillis();
    }
}
