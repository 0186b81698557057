package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.client.common.AdmissionGate;
import io.walrus.client.common.Contexts;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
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

    /** Keeps one client from filling the coordinators with transactions that cannot finish. */
    static final int UNSETTLED_MAX = 256;

    private static final int SETTLE_PAUSE_MILLIS = 200;

    private final TransactionRequests requests;
    private final Context eventLoop;
    private final AdmissionGate gate;
    private final TransactionRun.Timers timers;

    /** By transactional id, which is empty for the anonymous sessions. A fenced id has to stay. */
    private final Map<String, Sessions> byId = new HashMap<>();

    private final Set<TransactionRun<?>> running = ConcurrentHashMap.newKeySet();
    private volatile boolean isClosed;

    TransactionPool(TransactionRequests requests, int pendingMax) {
        this(requests, pendingMax, TransactionRun.Timers.on(requests.eventLoop));
    }

    TransactionPool(TransactionRequests requests, int pendingMax, TransactionRun.Timers timers) {
        this.timers = timers;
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

        var run =
                new TransactionRun<>(
                        requests, timers, options.getTimeoutMillis(), caller, function);
        running.add(run);
        Future<T> outcome =
                run.outcome()
                        .andThen(
                                ended -> {
                                    running.remove(run);
                                    gate.leave(0);
                                });
        Contexts.post(eventLoop, () -> enqueue(options.getTransactionalId(), run));
        return Contexts.on(caller, outcome);
    }

    private void enqueue(String id, TransactionRun<?> run) {
        if (isClosed) {
            run.refuse(WalrusClientException.closed());
        } else if (!id.isEmpty() && byId.size() >= IDS_MAX && !byId.containsKey(id)) {
            run.refuse(
                    WalrusClientException.notSent(
                            Kind.INVALID,
                            "a client can use at most %d transactional ids; reuse them, or set none"
                                    .formatted(IDS_MAX),
                            null));
        } else {
            byId.computeIfAbsent(id, Sessions::new).add(run);
        }
    }

    /** Aborts the transactions that have not begun to commit, so that they block no reader. */
    void close() {
        isClosed = true;
        List.copyOf(running).forEach(run -> run.abandon(WalrusClientException.closed()));
    }

    /**
     * The sessions of one id, and the transactions that wait for them in order.
     *
     * <p>A coordinator makes a transaction wait until the previous one of its id has reached all
     * participants. An anonymous session is therefore set aside until it is known to be settled.
     */
    private final class Sessions {
        private final String id;
        private final Deque<TransactionSession> idle = new ArrayDeque<>();
        private final Set<TransactionSession> unsettled = new HashSet<>();
        private final Set<TransactionSession> settling = new HashSet<>();
        private final Set<TransactionRun<?>> waiting = new LinkedHashSet<>();
        private int busy;

        Sessions(String id) {
            this.id = id;
        }

        void add(TransactionRun<?> run) {
            waiting.add(run);
            run.outcome().onFailure(failure -> waiting.remove(run));
            run.limitWait(this::whyWaiting);
            startWaiting();
        }

        private String whyWaiting() {
            return unsettled.size() >= UNSETTLED_MAX
                    ? "%d earlier transactions of this client are still waiting for a participant; see 'walrus transaction list'"
                            .formatted(unsettled.size())
                    : "a client runs only one for each transactional id and %d without an id; do not nest transactions, or start fewer at once"
                            .formatted(ANONYMOUS_MAX);
        }

        private void startWaiting() {
            while (!waiting.isEmpty() && busy < (id.isEmpty() ? ANONYMOUS_MAX : 1)) {
                if (idle.isEmpty() && unsettled.size() >= UNSETTLED_MAX) {
                    List.copyOf(unsettled).forEach(this::settle);
                    return;
                }
                TransactionSession session =
                        idle.isEmpty() ? new TransactionSession(requests, id) : idle.pop();
                TransactionRun<?> run = waiting.iterator().next();
                waiting.remove(run);
                busy++;
                // The release is queued, so that a long queue of failures does not overflow the
                // stack.
                run.start(session, () -> Contexts.post(eventLoop, () -> release(session)));
            }
        }

        private void release(TransactionSession session) {
            busy--;
            if (!id.isEmpty() || session.isSettled()) {
                idle.push(session);
            } else if (session.hasEpoch()) {
                unsettled.add(session);
                // Its transaction may still be open, and hold readers back.
                if (session.isInDoubt()) {
                    settle(session);
                }
            }
            startWaiting();
        }

        private void settle(TransactionSession session) {
            if (settling.add(session)) {
                session.settle()
                        .onComplete(
                                answer ->
                                        timers.after(
                                                SETTLE_PAUSE_MILLIS, () -> afterSettling(session)));
            }
        }

        /**
         * A session whose coordinator does not answer is dropped; a new id may have another one.
         */
        private void afterSettling(TransactionSession session) {
            settling.remove(session);
            if (session.isSettled()) {
                idle.push(session);
            }
            if (session.isSettled() || session.isInDoubt()) {
                unsettled.remove(session);
            }
            startWaiting();
        }
    }
}
