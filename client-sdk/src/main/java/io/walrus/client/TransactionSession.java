package io.walrus.client;

import static io.walrus.client.WalrusClientException.hasCode;

import io.vertx.core.Future;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.TransactionalProducer;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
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
     * Whether the coordinator may have left the producer's epoch, have changes in it, or have yet
     * to move a cursor that the next transaction may read.
     */
    private boolean isInDoubt;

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
                && !isInDoubt
                && timeoutMillis == wantedTimeoutMillis
                && requests.nanoTime() - confirmedNanos <= IDLE_NANOS_MAX) {
            return Future.succeededFuture(last);
        }
        if (last == null || isAnonymous) {
            timeoutMillis = wantedTimeoutMillis;
            return noted(requests.init(id, timeoutMillis));
        }
        return timeoutMillis == wantedTimeoutMillis
                ? resume(last)
                : Future.failedFuture(
                        new IllegalArgumentException(
                                "all transactions with the id '%s' must have its timeout of %d ms, got %d"
                                        .formatted(id, timeoutMillis, wantedTimeoutMillis)));
    }

    /**
     * TXINIT would take the id back from a successor, so an abort asks for the next epoch. If the
     * last transaction turns out to be committed, repeating its commit does that.
     */
    private Future<TransactionalProducer> resume(TransactionalProducer last) {
        return noted(
                requests.finish(last, false)
                        .recover(
                                failure -> {
                                    if (hasCode(failure, ErrorCode.BAD_REQUEST)) {
                                        return requests.finish(last, true);
                                    }
                                    return hasCode(failure, ErrorCode.FORGOTTEN)
                                            ? requests.init(id, timeoutMillis)
                                            : Future.failedFuture(failure);
                                }));
    }

    Future<?> commit() {
        return end(true)
                .recover(
                        failure ->
                                Future.failedFuture(
                                        hasCode(failure, ErrorCode.ABORTED)
                                                        || hasCode(failure, ErrorCode.FENCED)
                                                ? WalrusClientException.uncommitted(failure)
                                                : WalrusClientException.perhapsCommitted(failure)));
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
                            isInDoubt =
                                    answer.failed()
                                            || (!isAnonymous && answer.result().isPending());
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
