package io.walrus.wal.time;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SteadyClockTest {

    private static final long START = 1_800_000_000_000L;
    private static final long DAY = 86_400_000;

    private long elapsed;
    private long error;
    private final SteadyClock clock =
            new SteadyClock(() -> START + elapsed + error, () -> elapsed * 1_000_000);

    @ParameterizedTest
    @ValueSource(longs = {DAY, -DAY})
    void briefJumpNeitherAgesNorBackdatesEntries(long jump) {
        error = jump;
        for (; elapsed < 590_000; elapsed += 10_000) {
            assertThat(clock.earliestMillis()).isEqualTo(START + elapsed + Math.min(0, jump));
            assertThat(clock.latestMillis()).isEqualTo(START + elapsed + Math.max(0, jump));
        }

        error = 0;
        assertThat(clock.earliestMillis()).isEqualTo(START + elapsed);
        assertThat(clock.latestMillis()).isEqualTo(START + elapsed);
    }

    @ParameterizedTest
    @ValueSource(longs = {DAY, -DAY})
    void jumpThatLastsTenMinutesIsAccepted(long jump) {
        error = jump;
        assertThat(clock.steadyMillis()).isEqualTo(START);

        elapsed = 600_000;
        assertThat(clock.steadyMillis()).isEqualTo(START + elapsed + jump);
    }

    @Test
    void repeatedJumpsDoNotAddUp() {
        for (; elapsed < 3_600_000; elapsed += 300_000) {
            error = DAY - error;
            assertThat(clock.steadyMillis()).isEqualTo(START + elapsed);
        }
    }

    @Test
    void driftIsFollowed() {
        for (; error < 5_000; error += 50) {
            elapsed += 1_000;
            assertThat(clock.steadyMillis()).isEqualTo(START + elapsed + error);
        }
    }
}
