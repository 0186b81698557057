package io.walrus.client.common;

import io.vertx.core.Future;
import io.walrus.internal.ClientLog;
import io.walrus.internal.WebTokens;
import java.lang.System.Logger.Level;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches the result of a token supplier for all connections of a client. A token is due for renewal
 * after half of the time that it had left, and stays in use while the supplier fails. Thread-safe.
 */
public final class SuppliedTokens {
    private static final long PAUSE_MILLIS_MIN = 100;
    private static final long RETRY_MILLIS = 1_000;
    private static final long WITHOUT_EXPIRY_MILLIS = 60_000;

    private final Supplier<Future<String>> supplier;
    private final LongSupplier clockMillis;

    // The lock guards these fields, and is never held while the supplier runs.
    private String token = "";
    private long expiryMillis;
    private long suppliedMillis;
    private long dueMillis;
    private boolean isFailing;
    private @Nullable CompletableFuture<String> call;

    public SuppliedTokens(Supplier<Future<String>> supplier, LongSupplier clockMillis) {
        this.supplier = supplier;
        this.clockMillis = clockMillis;
    }

    public Supplier<Future<String>> supplier() {
        return supplier;
    }

    /** Returns the token to use now. It fails only if no unexpired token is known. */
    public CompletableFuture<String> get(long timeoutMillis) {
        CompletableFuture<String> next;
        boolean isFirst;
        String known;
        long leftMillis;
        synchronized (this) {
            long now = clockMillis.getAsLong();
            if (now < dueMillis) {
                return CompletableFuture.completedFuture(token);
            }
            isFirst = call == null;
            next = call == null ? new CompletableFuture<>() : call;
            call = next;
            known = token;
            leftMillis = expiryMillis - now;
        }
        if (isFirst) {
            ask(next, timeoutMillis);
        }
        return leftMillis <= 0
                ? next
                : next.exceptionally(failure -> known)
                        .completeOnTimeout(
                                known,
                                Math.min(RETRY_MILLIS, Math.min(leftMillis, timeoutMillis) / 2),
                                TimeUnit.MILLISECONDS);
    }

    /** The timeout is not a timer of Vert.x, which would end with the verticle that asked first. */
    private void ask(CompletableFuture<String> next, long timeoutMillis) {
        var supplied = new CompletableFuture<String>();
        try {
            supplier.get().onComplete(supplied::complete, supplied::completeExceptionally);
        } catch (RuntimeException thrown) {
            supplied.completeExceptionally(thrown);
        }
        var _ =
                supplied.orTimeout(timeoutMillis, TimeUnit.MILLISECONDS)
                        .whenComplete((text, failure) -> settle(next, text, failure));
    }

    private void settle(
            CompletableFuture<String> next, @Nullable String text, @Nullable Throwable failure) {
        if (text != null && !text.isBlank()) {
            next.complete(take(text.strip()));
            return;
        }
        String why =
                failure == null
                        ? "the token supplier returned no token"
                        : "the token supplier failed: " + failure;
        if (postpone()) {
            ClientLog.LOGGER.log(
                    Level.WARNING, "The Walrus client keeps using its token, because " + why);
        }
        next.completeExceptionally(new LoginFailure(why, null));
    }

    private synchronized String take(String text) {
        call = null;
        isFailing = false;
        token = text;
        suppliedMillis = clockMillis.getAsLong();
        OptionalLong stated = WebTokens.expiryMillis(text);
        expiryMillis = stated.orElse(Long.MAX_VALUE);
        long pauseMillis =
                stated.isEmpty() ? WITHOUT_EXPIRY_MILLIS : (expiryMillis - suppliedMillis) / 2;
        dueMillis = suppliedMillis + (pauseMillis < 0 ? RETRY_MILLIS : pauseMillis);
        return text;
    }

    /** Returns whether this is the first failure that a valid token hides. */
    private synchronized boolean postpone() {
        long now = clockMillis.getAsLong();
        boolean isNew = !isFailing && now < expiryMillis;
        call = null;
        isFailing = true;
        dueMillis = now + Math.min(RETRY_MILLIS, (expiryMillis - now) / 2);
        return isNew;
    }

    /** Makes a token due early, because a node has refused it. */
    public synchronized void refused(String text) {
        if (text.equals(token)) {
            dueMillis = Math.min(dueMillis, suppliedMillis + RETRY_MILLIS);
        }
    }

    /** Returns how long a connection that uses this token may wait before it asks again. */
    public synchronized long millisUntilDue(String inUse) {
        long millis = inUse.equals(token) ? dueMillis - clockMillis.getAsLong() : 0;
        return Math.max(PAUSE_MILLIS_MIN, Math.min(WITHOUT_EXPIRY_MILLIS, millis));
    }
}
