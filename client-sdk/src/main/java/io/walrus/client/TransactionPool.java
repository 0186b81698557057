package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.client.WalrusClientException.Kind;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Runs a client's transactions, each in a session of its own. Any thread may call; the queues are
 * confined to the client's event loop.
 */
final class TransactionPool {

    static final int ANONYMOUS_MAX = 256;
    private static final int IDS_MAX = 10_000;

    private final TransactionRequests requests;
    private final Context eventLoop;
    private final AdmissionGate gate;

    /** By transactional id, which is empty for the anonymous sessions. A fenced id has to stay. */
    private final Map<String, Sessions> byId = new HashMap<>();

    private final Set<OpenTransaction> open = ConcurrentHashMap.newKeySet();
    private volatile boolean isClosed;

    TransactionPool(TransactionRequests requests, int pendingMax) {
        this.requests = requests;
        this.eventLoop = requests.eventLoop;
        this.gate = new AdmissionGate(pendingMax, 0);
    }

    <T> Future<T> run(TransactionOptions options, Function<Transaction, Future<T>> function) {
        if (!gate.tryEnter(0)) {
            return Future.failedFuture(
                    WalrusClientException.notSent(
                            Kind.OVERLOADED,
                            "the client has its maximum number of unfinished transactions (pendingMax); wait for some to complete before starting more",
                            null));
        }
        Context caller = Contexts.currentOr(eventLoop);
        Promise<T> outcome = Promise.promise();
        Contexts.post(
                eventLoop,
                () ->
                        inTurn(options, session -> run(session, options, caller, function))
                                .andThen(ended -> gate.leave(0))
                                .onComplete(outcome));
        return Contexts.on(caller, outcome.future());
    }

    private <T> Future<T> run(
            TransactionSession session,
            TransactionOptions options,
            Context caller,
            Function<Transaction, Future<T>> function) {
        return session.begin(options.getTimeoutMillis())
                .compose(
                        producer -> {
                            var transaction = new OpenTransaction(requests, producer);
                            open.add(transaction);
                            // Checked afterwards, so that a concurrent close cannot miss the
                            // transaction.
                            Future<T> prepared =
                                    isClosed
                                            ? Future.failedFuture(closed())
                                            : transaction.prepare(caller, function);
                            return prepared.transform(
                                    result -> {
                                        if (!open.remove(transaction)) {
                                            return Future.failedFuture(closed());
                                        }
                                        if (!transaction.hasChanges()) {
                                            return prepared;
                                        }
                                        return result.succeeded()
                                                ? session.commit().map(committed -> result.result())
                                                : session.abort().transform(aborted -> prepared);
                                    });
                        },
                        failure -> Future.failedFuture(WalrusClientException.uncommitted(failure)));
    }

    private <T> Future<T> inTurn(
            TransactionOptions options, Function<TransactionSession, Future<T>> work) {
        String id = options.getTransactionalId();
        if (isClosed) {
            return Future.failedFuture(closed());
        }
        if (!id.isEmpty() && byId.size() >= IDS_MAX && !byId.containsKey(id)) {
            return Future.failedFuture(
                    WalrusClientException.notSent(
                            Kind.INVALID,
                            "a client can use at most %d transactional ids; reuse them, or set none"
                                    .formatted(IDS_MAX),
                            null));
        }
        Sessions sessions = byId.computeIfAbsent(id, Sessions::new);
        // The release is queued, so that a long queue of failures does not overflow the stack.
        return sessions.acquire(options.getTimeoutMillis())
                .compose(
                        session ->
                                work.apply(session)
                                        .andThen(
                                                ended ->
                                                        Contexts.post(
                                                                eventLoop,
                                                                () -> sessions.release(session))));
    }

    /** Aborts the transactions that have not begun to commit, so that they block no reader. */
    void close() {
        isClosed = true;
        for (OpenTransaction transaction : List.copyOf(open)) {
            if (open.remove(transaction)) {
                transaction.abandon(closed());
            }
        }
    }

    private static WalrusClientException closed() {
        return WalrusClientException.notSent(Kind.CLOSED, "the client is closed", null);
    }

    /** The sessions of one id, and the transactions that wait for them in order. */
    private final class Sessions {
        private final String id;
        private final Deque<TransactionSession> idle = new ArrayDeque<>();
        private final Set<Promise<TransactionSession>> waiting = new LinkedHashSet<>();
        private int count;

        Sessions(String id) {
            this.id = id;
        }

        Future<TransactionSession> acquire(int millisMax) {
            if (!idle.isEmpty()) {
                return Future.succeededFuture(idle.pop());
            }
            if (count < (id.isEmpty() ? ANONYMOUS_MAX : 1)) {
                count++;
                return Future.succeededFuture(new TransactionSession(requests, id));
            }
            Promise<TransactionSession> turn = Promise.promise();
            waiting.add(turn);
            long timer =
                    Contexts.after(
                            eventLoop,
                            millisMax,
                            () ->
                                    turn.tryFail(
                                            WalrusClientException.notSent(
                                                    Kind.TIMED_OUT,
                                                    "the transaction did not start within %d ms, because a client runs only one for each transactional id and %d without an id; do not nest transactions, or start fewer at once"
                                                            .formatted(millisMax, ANONYMOUS_MAX),
                                                    null)));
            return turn.future()
                    .andThen(
                            over -> {
                                waiting.remove(turn);
                                eventLoop.owner().cancelTimer(timer);
                            });
        }

        void release(TransactionSession session) {
            if (waiting.isEmpty()) {
                idle.push(session);
            } else {
                waiting.iterator().next().complete(session);
            }
        }
    }
}
