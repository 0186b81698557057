package io.walrus.node.task;

import static io.walrus.node.task.TimeSlice.CONTENDED_NANOS;
import static io.walrus.node.task.TimeSlice.SLICE_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class TimeSliceTest {

    private static final long WORK_NANOS = 4_000 * SLICE_NANOS;
    private static final long STEP_NANOS = SLICE_NANOS / 5;

    private long nowNanos;
    private int yields;

    @Test
    void workYieldsAfterEverySliceToShortRequests() {
        workBeside(CONTENDED_NANOS / 2);

        assertThat(yields).isEqualTo(4_000);
    }

    @Test
    void workKeepsHalfOfASaturatedProcessor() {
        workBeside(4 * CONTENDED_NANOS);

        assertThat(nowNanos).isEqualTo(2 * WORK_NANOS);
    }

    private void workBeside(long otherThreadNanos) {
        var slice =
                new TimeSlice(
                        () -> nowNanos,
                        () -> {
                            yields++;
                            nowNanos += otherThreadNanos;
                        });
        for (long worked = 0; worked < WORK_NANOS; worked += STEP_NANOS) {
            nowNanos += STEP_NANOS;
            slice.yieldIfOver();
        }
    }
}
