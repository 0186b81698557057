package io.walrus.client;

import static io.walrus.client.WalrusClientException.hasCode;

import io.vertx.core.Future;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionalProducer;
import io.walrus.protocol.Verb;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * A client's use of one transactional id, for one transaction at a time. It is confined to the
 * client's event loop.
 */
final class TransactionSession {

    /** A coordinator may forget an id that has been idle for five times as long. */
    private static final long IDLE_NANOS_MAX = TimeUnit.MINUTES.toNanos(1);

    private final TransactionRequests requests;
    private final String id;
    private final boolean isAnonymous;
    private int timeoutMillis;
    private @Nullable TransactionalProducer producer;

    /**
     * Keeps a late TXINIT from fencing this session. It is 0 for an anonymous id, which relies on
     * each TXINIT starting a new epoch.
     */
    private long instance;

    /** Whether the coordinator may have left the producer's epoch, or have changes in it. */
    private boolean isInDoubt;

    /** Whether the last outcome has yet to reach a participant, such as a cursor. */
    private boolean isPending;

    private long confirmedNanos;
    private @Nullable Throwable fenced;

    /** Makes up an anonymous id if the given one is empty. */
    TransactionSession(TransactionRequests requests, String id) {
        this.requests = requests;
        this.isAnonymous = id.isEmpty();
        this.id = isAnonymous ? TransactionalProducer.anonymousId() : id;
    }

    /** Returns an epoch that has no changes yet. */
    Future<TransactionalProducer> begin(int wantedTimeoutMillis) {
        TransactionalProducer last = producer;
        if (fenced != null) {
            return Future.failedFuture(fenced);
        }
        if (last != null
                && isSettled()
                && timeoutMillis == wantedTimeoutMillis
                && requests.nanoTime() - confirmedNanos <= IDLE_NANOS_MAX) {
            return Future.succeededFuture(last);
        }
        if (last == null || isAnonymous) {
            return noted(init(wantedTimeoutMillis));
        }
        return timeoutMillis == wantedTimeoutMillis
                ? resume(requests::finish)
                : Future.failedFuture(
                        new IllegalArgumentException(
                                "all transactions with the id '%s' must have its timeout of %d ms, got %d"
                                        .formatted(id, timeoutMillis, wantedTimeoutMillis)));
    }

    /** The old epoch is dropped, because even a request that fails may have fenced it. */
    private Future<TransactionRequests.Epoch> init(int wantedTimeoutMillis) {
        // A coordinator keeps the timeout of an instance's first request.
        if (!isAnonymous && timeoutMillis != wantedTimeoutMillis) {
            instance = Math.max(1, UUID.randomUUID().getLeastSignificantBits() & Long.MAX_VALUE);
        }
        producer = null;
        timeoutMillis = wantedTimeoutMillis;
        return requests.init(id, timeoutMillis, instance);
    }

    /** Whether the id's earlier transactions are known to have taken effect everywhere. */
    boolean isSettled() {
        return !isInDoubt && !isPending;
    }

    boolean isInDoubt() {
        return isInDoubt;
    }

    boolean hasEpoch() {
        return producer != null;
    }

    /** Aborts the last transaction if it is still open, and asks once whether the id is settled. */
    Future<?> settle() {
        return resume(requests::end);
    }

    /**
     * TXINIT would take the id back from a successor, so an abort asks for the next epoch. If the
     * last transaction turns out to be committed, repeating its commit does that.
     */
    private Future<TransactionalProducer> resume(
            BiFunction<TransactionalProducer, Boolean, Future<TransactionRequests.Epoch>> end) {
        TransactionalProducer last = Objects.requireNonNull(producer);
        return noted(
                end.apply(last, false)
                        .recover(
                                failure -> {
                                    if (hasCode(failure, ErrorCode.BAD_REQUEST)) {
                                        return end.apply(last, true);
                                    }
                                    return hasCode(failure, ErrorCode.FORGOTTEN)
                                            ? init(timeoutMillis)
                                            : Future.failedFuture(failure);
                                }));
    }

    Future<?> commit() {
        return end(true).recover(failure -> Future.failedFuture(outcomeOfCommit(failure)));
    }

    private Throwable outcomeOfCommit(Throwable failure) {
        return hasCode(failure, ErrorCode.ABORTED) || hasCode(failure, ErrorCode.FENCED)
                ? uncommitted(failure)
                : WalrusClientException.perhapsCommitted(failure);
    }

    /**
     * Returns the failure of a transaction that was not committed. No other client knows an
     * anonymous id, so only a late TXINIT of this one can have fenced it, and the caller need not
     * stop. Any thread may call this.
     */
    Throwable uncommitted(Throwable failure) {
        if (!hasCode(failure, ErrorCode.FENCED) || !isAnonymous) {
            return WalrusClientException.uncommitted(failure);
        }
        var aborted =
                new Reply.Err(
                        ErrorCode.ABORTED,
                        "an earlier attempt to start the transaction arrived late and aborted it; run it again");
        return WalrusClientException.uncommitted(
                WalrusClientException.refused(Verb.Effect.REPEATABLE, aborted));
    }

    Future<?> abort() {
        return end(false);
    }

    private Future<TransactionalProducer> end(boolean commits) {
        return noted(requests.end(Objects.requireNonNull(producer), commits));
    }

    private Future<TransactionalProducer> noted(Future<TransactionRequests.Epoch> next) {
        return next.andThen(
                        answer -> {
                            isInDoubt = answer.failed();
                            isPending = answer.succeeded() && answer.result().isPending();
                            if (answer.succeeded()) {
                                producer = answer.result().producer();
                                confirmedNanos = requests.nanoTime();
                            } else if (!isAnonymous && hasCode(answer.cause(), ErrorCode.FENCED)) {
                                fenced = answer.cause();
                            }
                        })
                .map(TransactionRequests.Epoch::producer);
    }
}
