package io.walrus.cli.entry;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.ExitCode;
import io.walrus.protocol.Reply;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class GetRetriesTest {

    private long seconds;
    private final GetRetries retries =
            new GetRetries(warning -> {}, () -> TimeUnit.SECONDS.toNanos(seconds));
    private final CliFailure unreachable = new CliFailure(ExitCode.UNREACHABLE, "cannot connect");

    @Test
    void addressThatHasNeverAnsweredIsNotRetried() {
        assertThat(retries.allowsRetry(unreachable)).isFalse();
    }

    @Test
    void eachOutageIsRetriedForAMinute() {
        for (int outage = 0; outage < 2; outage++) {
            retries.await(Future.succeededFuture(Reply.empty()));
            assertThat(retries.allowsRetry(CliFailure.refused("no such topic"))).isFalse();
            assertThat(retries.allowsRetry(unreachable)).isTrue();
            seconds += 61;
            assertThat(retries.allowsRetry(unreachable)).isFalse();
        }
    }
}
