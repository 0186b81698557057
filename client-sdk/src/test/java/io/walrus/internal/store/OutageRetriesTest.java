package io.walrus.internal.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class OutageRetriesTest {
    private final OutageRetries retries = new OutageRetries(warning -> {});
    private int attempts;

    @Test
    void commandThatGaveUpWaitsAgainOnlyAfterASuccess() throws IOException {
        assertThat(attemptsWithin(Duration.ZERO)).isEqualTo(2);
        assertThat(attemptsWithin(Duration.ZERO)).isEqualTo(1);
        retries.send(Duration.ZERO, () -> true);
        assertThat(attemptsWithin(Duration.ZERO)).isEqualTo(2);
    }

    @Test
    void interruptedCommandDoesNotWait() {
        Thread.currentThread().interrupt();
        int made = attemptsWithin(Duration.ofMinutes(1));

        assertThat(Thread.interrupted()).isTrue();
        assertThat(made).isEqualTo(1);
    }

    private int attemptsWithin(Duration outageMax) {
        attempts = 0;
        assertThatIOException().isThrownBy(() -> retries.send(outageMax, this::fail));
        return attempts;
    }

    private boolean fail() throws IOException {
        attempts++;
        throw new IOException("down");
    }
}
