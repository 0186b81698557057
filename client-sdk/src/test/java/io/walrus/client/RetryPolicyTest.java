package io.walrus.client;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import org.junit.jupiter.api.Test;

/** The policy for repeatable requests, on a clock that only its pauses advance. */
class RetryPolicyTest implements RetryPolicy.Timer {
    private long nowMillis;

    @Override
    public long nanoTime() {
        return nowMillis * 1_000_000;
    }

    @Override
    public Future<?> pause(long millis) {
        nowMillis += millis;
        return Future.succeededFuture();
    }

    @Test
    void failoverIsRetriedForAMinute() {
        assertThat(millisUntilGivingUp(ErrorCode.NO_LEADER, "not now")).isBetween(60_000L, 61_000L);
    }

    @Test
    void unknownSegmentIsRetriedForSeconds() {
        assertThat(millisUntilGivingUp(ErrorCode.NO_SEGMENT, "which?")).isBetween(4_000L, 6_000L);
    }

    @Test
    void failureThatNeedsAnOperatorIsNotRetried() {
        assertThat(millisUntilGivingUp(ErrorCode.INTERNAL, "bug")).isZero();
        assertThat(millisUntilGivingUp(ErrorCode.UNSUPPORTED, "NODE_TOO_OLD")).isZero();
        assertThat(millisUntilGivingUp(ErrorCode.FORBIDDEN, "no")).isZero();
    }

    @Test
    void exceptionOfALaterAttemptFailsTheFuture() {
        Iterator<Reply> replies = List.<Reply>of(new Reply.Err(ErrorCode.BUSY, "later")).iterator();

        Future<Reply> outcome =
                RetryPolicy.REPEATABLE.retry(this, () -> Future.succeededFuture(replies.next()));

        assertThat(outcome.cause()).isInstanceOf(NoSuchElementException.class);
    }

    private long millisUntilGivingUp(ErrorCode code, String message) {
        Reply refusal = new Reply.Err(code, message);
        assertThat(await(RetryPolicy.REPEATABLE.retry(this, () -> Future.succeededFuture(refusal))))
                .isEqualTo(refusal);
        return nowMillis;
    }
}
