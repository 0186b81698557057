package io.walrus.node.operation.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Holds and delays last as long as they were asked for, whatever the wall clock does. */
class GroupClockTest {

    private static final long YEAR = Duration.ofDays(365).toMillis();
    private static final int MINUTE = 60_000;

    private final OneGroup group = new OneGroup();

    static LongStream steps() {
        return LongStream.of(YEAR, -YEAR, 40_000, -40_000, 0);
    }

    @BeforeEach
    void createGroup() {
        group.wallOffsetMillis = 50 * YEAR;
        group.set(0);
        group.put("held", "delayed");
    }

    @ParameterizedTest
    @MethodSource("steps")
    void stepOfTheClockMovesNoRunningDeadline(long step) {
        holdAndDelay();

        group.wallOffsetMillis += step;

        assertDueAfter(MINUTE, 0);
    }

    @ParameterizedTest
    @MethodSource("steps")
    void deadlineThatIsSetWhileTheClockIsWrongIsRight(long step) {
        group.wallOffsetMillis += step;
        holdAndDelay();
        group.wallOffsetMillis -= step;

        assertDueAfter(MINUTE, 0);
    }

    @ParameterizedTest
    @MethodSource("steps")
    void coordinatorWithAnotherClockKeepsTheTimeThatWasLeft(long step) {
        group.pass(10 * MINUTE);
        holdAndDelay();
        group.pass(MINUTE / 2);

        group.wallOffsetMillis += step;
        failOver();
        failOver();

        // An idle coordinator records its time after a quarter of its idle time.
        assertDueAfter(MINUTE / 2, MINUTE / 8);
    }

    @Test
    void expiredHoldStaysExpiredAfterAFailover() {
        holdAndDelay();
        group.pass(2 * MINUTE);

        failOver();

        assertThat(group.take(9)).hasSize(2);
    }

    @Test
    void entryGivenBackWithoutADelayIsDueAtOnceAfterAFailover() {
        List<Receipt> taken = group.take(2);
        group.pass(10);
        group.giveBack(taken, 0);

        failOver();

        assertThat(group.take(9)).hasSize(2);
    }

    @Test
    void idleGroupWritesNothingOnceItsDeadlinesHavePassed() {
        holdAndDelay();
        group.pass(2 * MINUTE);
        int records = records().size();

        group.pass(10 * MINUTE);

        assertThat(records()).hasSize(records).hasSizeLessThan(30);
    }

    @Test
    void fullDiskDoesNotEndAnIdleCoordinator() {
        holdAndDelay();
        group.isDiskFull = true;

        group.pass(MINUTE);

        assertThat(group.rollOvers).isZero();
    }

    @Test
    void stateIsWrittenAgainOnlyIfTheClockStaysDifferent() {
        group.wallOffsetMillis += YEAR;
        group.groups.monitor();
        group.pass(MINUTE / 2);
        group.wallOffsetMillis -= YEAR;
        group.pass(2 * MINUTE);
        assertThat(group.rollOvers).isZero();

        group.groups.monitor();
        group.wallOffsetMillis += YEAR;
        group.groups.monitor();
        group.pass(2 * MINUTE);

        assertThat(group.rollOvers).isPositive();
    }

    @Test
    void deadlinesOfAnEarlierReleaseFollowTheWallClock() {
        storeAsEarlierRelease(group.wallOffsetMillis + MINUTE, group.wallOffsetMillis - YEAR);

        assertDueAfter(MINUTE, 0);
    }

    @Test
    void deadlinesOfAnEarlierReleaseAreLimitedByTheTimeOfTheirRecord() {
        storeAsEarlierRelease(
                group.wallOffsetMillis + YEAR + MINUTE, group.wallOffsetMillis + YEAR);

        assertDueAfter(MINUTE, 0);
    }

    @Test
    void deadlinesOfAnEarlierReleaseAreLimitedToTheLongestHold() {
        storeAsEarlierRelease(group.wallOffsetMillis + YEAR, group.wallOffsetMillis);

        group.scheduler.advance(GroupCommand.HOLD_MILLIS_MAX);

        assertThat(group.take(9)).hasSize(2);
    }

    private void storeAsEarlierRelease(long dueMillis, long appendedMillis) {
        long first = PackedPlace.of(1, 0);
        var state = new GroupState(new GroupSettings(0, "dead"), first, false);
        state.apply(
                new GroupChange(GroupChange.Kind.TAKE, dueMillis, new long[] {first, first + 1}));
        records().clear();
        records().addAll(GroupRecords.snapshot(state));
        group.appendedMillis = appendedMillis;
        failOver();
    }

    private List<Buffer> records() {
        return group.segment(group.own(), 1);
    }

    private void holdAndDelay() {
        group.giveBack(group.take(2, 100, MINUTE).subList(1, 2), MINUTE);
    }

    private void failOver() {
        group.failOver(1);
        group.report("waiting");
    }

    private void assertDueAfter(long millis, long lateMillisMax) {
        group.pass(millis - 1);
        assertThat(group.take(9)).isEmpty();
        group.pass(1 + lateMillisMax);
        assertThat(group.take(9)).hasSize(2).allMatch(one -> one.deliveries() == 2);
    }
}
