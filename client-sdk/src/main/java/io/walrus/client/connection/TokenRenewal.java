package io.walrus.client.connection;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.walrus.client.common.SuppliedTokens;
import io.walrus.internal.ContextTimers;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.function.Function;

/**
 * Sends each new token of a supplier on one open connection. It never waits for the reply, which
 * may be queued behind a long poll although the node applies the token at once. Event loop only.
 */
final class TokenRenewal {
    private static final long RETRY_MILLIS = 1_000;

    /** A refused token is sent again after at most this many calls of the supplier. */
    private static final int SKIPS_MAX = 30;

    private final Context context;
    private final SuppliedTokens tokens;
    private final long timeoutMillis;
    private final Function<String, Future<Reply>> send;
    private String sent;
    private String refused = "";
    private int skips;
    private int skipsLeft;
    private long timerId = -1;
    private boolean isStopped;

    TokenRenewal(
            Context context,
            SuppliedTokens tokens,
            long timeoutMillis,
            String sent,
            Function<String, Future<Reply>> send) {
        this.context = context;
        this.tokens = tokens;
        this.timeoutMillis = timeoutMillis;
        this.sent = sent;
        this.send = send;
        renewAfter(tokens.millisUntilDue(sent));
    }

    void stop() {
        isStopped = true;
        context.owner().cancelTimer(timerId);
    }

    private void renewAfter(long millis) {
        context.owner().cancelTimer(timerId);
        if (!isStopped) {
            timerId = ContextTimers.after(context, millis, this::renew);
        }
    }

    private void renew() {
        Future.fromCompletionStage(tokens.get(timeoutMillis), context)
                .onComplete(this::use, failure -> renewAfter(RETRY_MILLIS));
    }

    private void use(String token) {
        if (token.equals(refused) && skipsLeft > 0) {
            skipsLeft--;
            tokens.refused(token);
            renewAfter(RETRY_MILLIS);
            return;
        }
        renewAfter(tokens.millisUntilDue(token));
        if (!isStopped && !token.equals(sent)) {
            sent = token;
            send.apply(token).onSuccess(reply -> onReply(token, reply));
        }
    }

    private void onReply(String token, Reply reply) {
        if (reply instanceof Reply.Err err && token.equals(sent)) {
            if (err.code() == ErrorCode.UNAUTHORIZED) {
                skips = token.equals(refused) ? Math.min(SKIPS_MAX, 2 * skips + 1) : 0;
                skipsLeft = skips;
                refused = token;
            }
            tokens.refused(token);
            sent = "";
            renewAfter(RETRY_MILLIS);
        }
    }
}
