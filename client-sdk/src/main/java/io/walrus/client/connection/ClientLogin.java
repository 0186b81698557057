package io.walrus.client.connection;

import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.common.Credentials;
import io.walrus.client.common.LoginFailure;
import io.walrus.client.common.ReconnectBackoff;
import io.walrus.client.common.SuppliedTokens;
import io.walrus.internal.ClientLog;
import io.walrus.internal.ContextTimers;
import io.walrus.internal.wire.ErrorToken;
import io.walrus.protocol.Reply;
import java.lang.System.Logger.Level;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The credentials that all connections of a client share. While a node refuses them, only one
 * connection at a time tries them there, after a growing pause. Event loop only.
 *
 * <p>A client that has logged in before treats refusals as transient for a minute, because its user
 * may be about to be created again, or its new token may not have arrived everywhere.
 */
final class ClientLogin {
    private static final String INTERRUPTED =
            "; this client's earlier login has ended, and it keeps trying to log in";

    private static final long INTERRUPTION_NANOS_MAX = TimeUnit.MINUTES.toNanos(1);
    private static final int ADDRESSES_MAX = 1_000;

    /** The consecutive refusals at one address. */
    private static final class Refusals {
        int count;
        long retryNanos;
        Future<?> attempt = Future.succeededFuture();
    }

    private final Context context;
    private final WalrusClientOptions options;
    private final Credentials credentials;
    private final LongSupplier nanoClock;
    private final ReconnectBackoff pause;
    private final Map<String, Refusals> refusals = new HashMap<>();
    private boolean wasAccepted;
    private boolean wasRefused;
    private boolean isInterrupted;
    private long interruptedNanos;

    ClientLogin(
            Context context,
            WalrusClientOptions options,
            Credentials credentials,
            ReconnectBackoff pause,
            LongSupplier nanoClock) {
        this.credentials = credentials;
        this.context = context;
        this.options = options;
        this.nanoClock = nanoClock;
        this.pause = pause;
    }

    Credentials credentials() {
        return credentials;
    }

    /** Returns the token for a new connection, which is empty if the client has none. */
    Future<String> token() {
        SuppliedTokens supplied = credentials.supplied();
        if (supplied == null || !(credentials.areRenewed() || wasRefused)) {
            return Future.succeededFuture(options.getToken());
        }
        Future<String> token =
                Future.fromCompletionStage(
                        supplied.get(options.getRequestTimeoutMillis()), context);
        return credentials.areRenewed() ? token : token.otherwise(options.getToken());
    }

    /** After a refusal, requests wait for the login, so that they never run anonymously. */
    boolean needsHandshake() {
        return wasRefused || credentials.areRenewed() || Handshake.isNeeded(options);
    }

    /** Connects and logs in, or shares the refusal of another connection that is doing so. */
    <T> Future<T> attempt(String address, Supplier<Future<T>> logIn) {
        Refusals earlier = refusals.get(address);
        if (earlier == null) {
            return run(address, logIn);
        }
        if (!earlier.attempt.isComplete()) {
            return earlier.attempt.transform(
                    other ->
                            LoginFailure.refusalIn(other.cause()) == null
                                    ? run(address, logIn)
                                    : Future.failedFuture(other.cause()));
        }
        long millis = TimeUnit.NANOSECONDS.toMillis(earlier.retryNanos - nanoClock.getAsLong());
        Future<T> attempt =
                ContextTimers.delay(context, millis).compose(due -> run(address, logIn));
        earlier.attempt = attempt;
        return attempt;
    }

    private <T> Future<T> run(String address, Supplier<Future<T>> logIn) {
        return logIn.get().andThen(outcome -> count(address, outcome));
    }

    private void count(String address, AsyncResult<?> outcome) {
        if (outcome.succeeded()) {
            refusals.remove(address);
        } else if (LoginFailure.refusalIn(outcome.cause()) != null) {
            if (refusals.size() >= ADDRESSES_MAX) {
                refusals.clear();
            }
            Refusals there = refusals.computeIfAbsent(address, first -> new Refusals());
            there.retryNanos =
                    nanoClock.getAsLong()
                            + TimeUnit.MILLISECONDS.toNanos(pause.millis(there.count++));
        }
    }

    void accepted() {
        wasAccepted = true;
        isInterrupted = false;
    }

    /** Notes that a node has refused a token, or has ended its login. */
    void refused(String token) {
        wasRefused = true;
        SuppliedTokens supplied = credentials.supplied();
        if (supplied != null) {
            supplied.refused(token);
        }
    }

    /**
     * Returns the reply for the requests that waited for a login, or null if it was not refused.
     */
    Reply.@Nullable Err replyAfter(Throwable failure) {
        Reply.Err refusal = LoginFailure.refusalIn(failure);
        if (refusal == null || !wasAccepted) {
            return refusal;
        }
        if (!isInterrupted) {
            isInterrupted = true;
            interruptedNanos = nanoClock.getAsLong();
            // Whoever limits the rounds, such as the command line, reports its own failures.
            ClientLog.LOGGER.log(
                    options.getConnectRoundsMax() == 0 ? Level.WARNING : Level.DEBUG,
                    "The Walrus client cannot log in again, and keeps trying: "
                            + refusal.message());
        }
        return nanoClock.getAsLong() - interruptedNanos < INTERRUPTION_NANOS_MAX
                ? new Reply.Err(
                        refusal.code(),
                        ErrorToken.LOGIN_INTERRUPTED.mark(refusal.message() + INTERRUPTED))
                : refusal;
    }
}
