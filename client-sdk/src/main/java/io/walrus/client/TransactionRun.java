package io.walrus.client;

import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.client.common.Contexts;
import io.walrus.internal.ContextTimers;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionalProducer;
import io.walrus.protocol.Verb;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One call of {@link WalrusClient#transaction}, from the wait for a session to its outcome. A
 * timeout ends the caller's future, but the session stays in use until its request is answered.
 *
 * <p>Any thread may call {@link #abandon}. The rest is confined to the client's event loop.
 */
final class TransactionRun<T> {

    /** A request to the coordinator gets this much more time, which outlasts a failover. */
    static final int GRACE_MILLIS = 5_000;

    /** Runs tasks on the client's event loop. A test can replace it. */
    @FunctionalInterface
    interface Timers {
        /** Returns an action that cancels the task. */
        Runnable after(long millis, Runnable task);

        static Timers on(Context eventLoop) {
            return (millis, task) -> {
                long timer = ContextTimers.after(eventLoop, millis, task);
                return () -> eventLoop.owner().cancelTimer(timer);
            };
        }
    }

    private final TransactionRequests requests;
    private final Timers timers;
    private final int timeoutMillis;
    private final Context caller;
    private final Function<Transaction, Future<T>> function;
    private final Promise<T> outcome = Promise.promise();

    /** Set by whichever comes first: the end of the function, or the closing of the client. */
    private final AtomicBoolean isEnding = new AtomicBoolean();

    private volatile @Nullable OpenTransaction transaction;

    /** Each phase sets what a timeout means in it. */
    private Runnable onTimeout = () -> {};

    private Runnable cancelTimer = () -> {};

    TransactionRun(
            TransactionRequests requests,
            Timers timers,
            int timeoutMillis,
            Context caller,
            Function<Transaction, Future<T>> function) {
        this.requests = requests;
        this.timers = timers;
        this.timeoutMillis = timeoutMillis;
        this.caller = caller;
        this.function = function;
        outcome.future().onComplete(ended -> cancelTimer.run());
    }

    Future<T> outcome() {
        return outcome.future();
    }

    /** Ends a transaction whose commit has not been sent. */
    void refuse(Throwable cause) {
        outcome.tryFail(cause);
    }

    /** Starts the timeout of the wait for a session and an epoch. */
    void limitWait(Supplier<String> reason) {
        onTimeout = () -> refuse(notStarted(reason.get()));
        startTimer(timeoutMillis);
    }

    /** Runs the transaction, and calls {@code release} when the session is free again. */
    void start(TransactionSession session, Runnable release) {
        failAfterGrace(
                () ->
                        notStarted(
                                "its coordinator is unavailable, or an earlier transaction of its id is waiting for a participant; see 'walrus transaction list'"));
        session.begin(timeoutMillis)
                .compose(
                        producer -> runFunction(session, producer),
                        failure -> Future.failedFuture(WalrusClientException.uncommitted(failure)))
                .andThen(ended -> release.run())
                .onComplete(outcome::tryComplete, outcome::tryFail);
    }

    private Future<T> runFunction(TransactionSession session, TransactionalProducer producer) {
        cancelTimer.run();
        // As in the cluster, the time before the first change is free, so that slow work can go
        // there.
        var open =
                new OpenTransaction(requests, session, producer, () -> startTimer(timeoutMillis));
        transaction = open;
        // Checked afterwards, so that a concurrent close cannot miss the transaction.
        if (isEnding.get() || outcome().isComplete()) {
            return outcome();
        }
        onTimeout = () -> refuse(open.expire(expired()));
        return open.prepare(caller, function).transform(prepared -> end(session, open, prepared));
    }

    private Future<T> end(
            TransactionSession session, OpenTransaction open, AsyncResult<T> prepared) {
        if (isEnding.getAndSet(true)) {
            return outcome();
        }
        // A timeout that was reported rules the commit out, even if the function has just
        // succeeded.
        Throwable failure = outcome().failed() ? outcome().cause() : prepared.cause();
        if (failure != null) {
            onTimeout = () -> refuse(failure);
            Future<?> aborted = open.hasChanges() ? session.abort() : Future.succeededFuture();
            return aborted.transform(answer -> Future.failedFuture(failure));
        }
        failAfterGrace(this::unanswered);
        Future<?> committed = open.hasChanges() ? session.commit() : Future.succeededFuture();
        return committed.map(answer -> prepared.result());
    }

    /** Aborts the transaction because its client is closing, unless it has begun to end. */
    void abandon(Throwable cause) {
        if (!isEnding.getAndSet(true)) {
            OpenTransaction open = transaction;
            if (open != null) {
                open.abandon(cause);
            }
            Contexts.post(requests.eventLoop, () -> refuse(cause));
        }
    }

    private void failAfterGrace(Supplier<Throwable> failure) {
        onTimeout =
                () -> {
                    onTimeout = () -> outcome.tryFail(failure.get());
                    startTimer(GRACE_MILLIS);
                };
    }

    private void startTimer(int millis) {
        if (!outcome().isComplete()) {
            cancelTimer = timers.after(millis, () -> onTimeout.run());
        }
    }

    private Throwable notStarted(String reason) {
        return timedOut(
                "the transaction did not start within %d ms, because %s"
                        .formatted(timeoutMillis, requests.whyDelayed(reason)));
    }

    /** The code is the one with which the coordinator would refuse the commit. */
    private Throwable expired() {
        String message =
                "the transaction timed out %d ms after its first change; do slow work before that change, or raise its timeoutMillis"
                        .formatted(timeoutMillis);
        return WalrusClientException.uncommitted(
                WalrusClientException.refused(
                        Verb.Effect.REPEATABLE, new Reply.Err(ErrorCode.ABORTED, message)));
    }

    private Throwable unanswered() {
        return WalrusClientException.perhapsCommitted(
                timedOut(
                        "the commit got no definite reply within the transaction's timeout of %d ms"
                                .formatted(timeoutMillis)));
    }

    private static Throwable timedOut(String message) {
        return WalrusClientException.notSent(Kind.TIMED_OUT, message, null);
    }
}
