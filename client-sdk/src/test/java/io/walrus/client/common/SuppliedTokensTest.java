package io.walrus.client.common;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonObject;
import java.util.Base64;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** When the client asks its token supplier, and what it uses while that fails. */
final class SuppliedTokensTest {
    private static final String FIRST = tokenUntil(100);
    private static final String SECOND = tokenUntil(200);

    private final AtomicLong now = new AtomicLong();
    private Future<String> answer = Future.succeededFuture(FIRST);
    private final SuppliedTokens tokens = new SuppliedTokens(() -> answer, now::get);

    @Test
    void tokenIsRenewedAfterHalfOfItsTime() {
        assertThat(at(0)).isEqualTo(FIRST);
        answer = Future.succeededFuture(SECOND);

        assertThat(at(49_999)).isEqualTo(FIRST);
        assertThat(at(50_000)).isEqualTo(SECOND);
    }

    @Test
    void failureIsHiddenUntilTheTokenExpires() {
        at(0);
        answer = Future.failedFuture("down");

        assertThat(at(99_999)).isEqualTo(FIRST);
        assertThatThrownBy(() -> at(100_000)).hasMessageContaining("down");
    }

    @Test
    void callersShareAHangingCallAndUseTheValidToken() {
        at(0);
        Promise<String> slow = Promise.promise();
        answer = slow.future();
        assertThat(at(99_990)).isEqualTo(FIRST);
        answer = Future.succeededFuture("from another call");
        assertThat(at(99_995)).isEqualTo(FIRST);

        slow.complete(SECOND);

        assertThat(at(99_996)).isEqualTo(SECOND);
    }

    @Test
    void refusedTokenIsReplacedEarly() {
        tokens.refused(at(0));
        answer = Future.succeededFuture(SECOND);

        assertThat(at(1_000)).isEqualTo(SECOND);
    }

    private String at(long millis) {
        now.set(millis);
        return tokens.get(600_000).copy().orTimeout(30, TimeUnit.SECONDS).join();
    }

    private static String tokenUntil(long seconds) {
        byte[] claims = JsonObject.of("exp", seconds).toBuffer().getBytes();
        return "eyJhbGciOiJFUzI1NiJ9."
                + Base64.getUrlEncoder().withoutPadding().encodeToString(claims)
                + ".c2ln";
    }
}
