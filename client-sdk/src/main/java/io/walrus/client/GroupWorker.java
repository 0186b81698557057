package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.walrus.client.ClientMetrics.Outcome;
import io.walrus.client.RunningHandlers.Call;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.client.common.Contexts;
import io.walrus.internal.ClientLog;
import io.walrus.internal.ContextTimers;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand.GiveBack;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes the entries of a group to a handler, and acknowledges each one when the handler's future
 * succeeds.
 *
 * <p>If the future fails, or the handler throws or returns null, the failure goes to the {@link
 * #exceptionHandler} and the entry is redelivered after a delay. A failure with the message {@link
 * GiveBack#UNHANDLED} is not reported and does not count towards the group's delivery limit. A
 * {@link DeadLetterException} makes the entry a dead letter at once.
 *
 * <p>The handler runs on the context that created the worker. As with event bus messages, each
 * entry gets its own duplicate of that context, so context-local data is not shared. The worker
 * extends the hold on every entry it has taken from the event loop, so a handler in a worker or
 * virtual-thread verticle may block for any length of time.
 *
 * <p>While the group has a backlog, the worker sends each acknowledgement together with the request
 * for the next entries. Their handlers start only after the acknowledgement has been answered, so a
 * crash repeats the work of at most {@code concurrency} entries.
 *
 * <p>A worker runs until it is closed, its client is closed, its embedded node stops, or the
 * verticle that created it is undeployed. It retries every other failure, and waits for a topic or
 * group that does not exist yet.
 *
 * <p>When its client, its node or Vert.x closes, running handlers get three seconds to finish, or
 * 20 if the application also calls {@link #close}. The entries of those that are still running are
 * then given back, and reported to the {@link #exceptionHandler}. The last requests get two more
 * seconds. A client, a node and Vert.x wait for all of this before they close.
 *
 * <p>Undeploying only the worker's verticle does not wait for running handlers, unless its {@code
 * stop} method returns {@link #close}. No other worker gets their entries for one more hold time,
 * and they are acknowledged if they succeed while the client is open.
 *
 * <p>Once the worker or any of these has begun to close, a handler that fails or does not finish in
 * time is excused: its delivery does not count towards the limit. A group excuses each entry three
 * times, because the entry may be what causes the shutdowns.
 *
 * <p>A worker verticle runs only one handler at a time. To run blocking handlers in parallel, use a
 * {@link BlockingWorker}.
 *
 * <p>If a worker cannot take entries, it retries with pauses of up to one second, and reports the
 * first failure of each such period. By default, failures are logged as warnings to the {@code
 * System.Logger} named {@code io.walrus.client}.
 *
 * <p>When a worker or stream stops, it gives back the entries that its handler has not seen. Such a
 * delivery increases {@code deliveries()}, but does not count towards {@code deliveriesMax}.
 */
@SuppressWarnings("exports")
public final class GroupWorker {

    /** Short, because closing waits for the request in flight. */
    private static final int WAIT_MILLIS = 1_000;

    /** How long handlers that finish in quick succession may delay their acknowledgement. */
    private static final long GATHER_NANOS_MAX = 20_000_000;

    /** How long an unanswered request may delay others, whose partitions may be on other nodes. */
    private static final int REPLY_WAIT_MILLIS_MAX = 100;

    private final Context context;
    private final Context eventLoop;
    private final TopicGroup group;
    private final GroupWorkerOptions options;
    private final Function<TakenEntry, Future<?>> handler;

    /** False if the handler acknowledges its entry in a transaction. */
    private final boolean acknowledges;

    private final WorkerShutdown shutdown;
    private final RunningHandlers handlers = new RunningHandlers();

    /** Every entry from its arrival until its acknowledgement or return has been answered. */
    private final HeldEntries held;

    /** The number of held entries that the handler has seen. */
    private final AtomicInteger started = new AtomicInteger();

    private final AtomicBoolean isDispatchQueued = new AtomicBoolean();
    private volatile @Nullable Handler<Throwable> exceptionHandler;

    // Confined to the event loop.
    private final PullLoop<TakenEntry> loop;

    /** The number of acknowledgements and returns that have not been answered yet. */
    private int unanswered;

    /** The entries whose handlers have succeeded, and whose acknowledgement is not sent yet. */
    private final List<TakenEntry> succeeded = new ArrayList<>();

    /** The number of entries whose acknowledgement is in flight. */
    private int acknowledging;

    private boolean isGathering;

    /** Completes when the latest acknowledgement or request that takes ahead has its reply. */
    private Future<?> lastReply = Future.succeededFuture();

    /** The time that the last acknowledgement took. Gathering for longer would gain nothing. */
    private long roundTripNanos = GATHER_NANOS_MAX;

    /** Whether the last request got all the entries that it asked for. */
    private boolean hasBacklog;

    GroupWorker(
            Vertx vertx,
            TopicGroup group,
            GroupWorkerOptions options,
            Function<TakenEntry, Future<?>> handler,
            boolean acknowledges) {
        this.acknowledges = acknowledges;
        this.context = Contexts.ofCaller(vertx);
        this.eventLoop = Contexts.eventLoopOf(context);
        this.group = group;
        this.options = options;
        this.handler = Objects.requireNonNull(handler, "handler");
        this.held = new HeldEntries(eventLoop, group, options.getHoldMillis());
        this.loop =
                new PullLoop<>(
                        eventLoop,
                        "worker of " + group,
                        RetryPolicy.WORKER,
                        group.metrics(),
                        new Takes());
        this.shutdown =
                new WorkerShutdown(
                        context, group, options.getHoldMillis(), held, handlers, new Stopping());
    }

    void start() {
        shutdown.register();
        Contexts.post(eventLoop, this::advance);
    }

    /**
     * Sets the handler for failures, none of which stops the worker. It receives each failure of
     * the entry handler, on that entry's context. It also receives a {@link WalrusClientException}
     * if an acknowledgement is refused, and once whenever the worker becomes unable to take
     * entries, for example because the group does not exist.
     *
     * @param handler the handler, or null for the default, which logs a warning to the {@link
     *     System.Logger} named {@code io.walrus.client}
     * @return this worker
     */
    public GroupWorker exceptionHandler(@Nullable Handler<Throwable> handler) {
        exceptionHandler = handler;
        return this;
    }

    /**
     * Stops taking entries, and gives back those that the handler has not seen.
     *
     * <p>A handler may call this method or close the client on its entry's context, and wait for
     * the result. If that handler is still running after two seconds, the future that it got
     * succeeds early, and closing finishes once the handler has.
     *
     * @return a future that completes when the entries in flight are finished and acknowledged. It
     *     fails with {@link Kind#TIMED_OUT} if the cluster has not confirmed that 15 seconds after
     *     the last handler has finished.
     */
    public Future<Void> close() {
        return shutdown.close();
    }

    /**
     * Closes the worker like {@link #close()}, but waits only a limited time for running handlers.
     * Their entries are then given back, and reported to the {@link #exceptionHandler}.
     */
    public Future<Void> close(Duration grace) {
        return shutdown.close(grace);
    }

    void whenClosed(Runnable action) {
        shutdown.closed().onComplete(done -> action.run());
    }

    private void advance() {
        if (!shutdown.hasBegun()) {
            queueDispatch();
            loop.run();
            return;
        }
        loop.stop();
        acknowledgeSucceeded();
        giveBackWaiting();
        shutdown.onProgress(unanswered > 0, loop.isInFlight());
    }

    /** Queues one entry at a time, so that a blocking handler does not starve its verticle. */
    private void queueDispatch() {
        if (handlers.hasWaiting() && isDispatchQueued.compareAndSet(false, true)) {
            Contexts.post(context, this::dispatch);
        }
    }

    private void dispatch() {
        isDispatchQueued.set(false);
        Call call = isFull() ? null : handlers.startNext();
        if (call != null) {
            started.incrementAndGet();
            // Queued first, so that the next entry starts while a virtual thread awaits.
            queueDispatch();
            Span span = group.startSpan(context, call.entry);
            Context own = span == null ? Contexts.duplicate(context) : span.context();
            handlers.runsOn(call, own);
            Contexts.dispatch(own, () -> handle(call, own, span));
        }
    }

    private boolean isFull() {
        return started.get() >= options.getConcurrency();
    }

    private void handle(Call call, Context own, @Nullable Span span) {
        TakenEntry entry = call.entry;
        long startNanos = System.nanoTime();
        Future<?> done;
        try {
            done = checked(handler.apply(entry));
        } catch (Throwable thrown) {
            done = Future.failedFuture(thrown);
        }
        done.onComplete(
                result -> {
                    Throwable failure = result.cause();
                    if (failure != null && WorkerShutdown.isHostClosing(context)) {
                        // Further entries would fail in the same way, and use up their excuses.
                        shutdown.begin();
                    }
                    boolean wasClosing = shutdown.hasBegun();
                    Contexts.post(eventLoop, () -> settle(call, failure, wasClosing));
                    Outcome outcome = outcomeOf(failure);
                    if (outcome == Outcome.FAILED) {
                        report(own, "failed to handle " + entry, failure);
                    } else if (failure instanceof NotStarted notStarted) {
                        report(
                                own,
                                "could not start a transaction for " + entry,
                                notStarted.reason);
                    }
                    group.recordOutcome(outcome, System.nanoTime() - startNanos);
                    if (span != null) {
                        span.end(outcome == Outcome.FAILED ? failure : null);
                    }
                });
    }

    static Future<?> checked(Future<?> result) {
        return Objects.requireNonNull(result, "the handler returned null instead of a future");
    }

    private void settle(Call call, @Nullable Throwable failure, boolean wasClosing) {
        TakenEntry entry = call.entry;
        handlers.finish(call);
        if (failure != null) {
            if (DeadLetterException.reasonIn(failure).isPresent()) {
                // An extension would take the entry back from the letter that is being written.
                held.remove(entry);
            }
            releaseAfter(
                    send("give back ", List.of(entry), () -> giveBack(entry, failure, wasClosing)),
                    List.of(entry),
                    started::decrementAndGet);
            if (shutdown.hasBegun()) {
                advance();
            }
        } else if (acknowledges) {
            succeeded.add(entry);
            gather();
        } else {
            releaseAfter(Future.succeededFuture(), List.of(entry), started::decrementAndGet);
        }
    }

    /**
     * Sends nothing while each turn of the event loop starts or finishes a handler. Otherwise, the
     * first entry would get requests of its own, and the others would wait for the replies. With a
     * backlog, it also waits for earlier replies, so that the two kinds of request stay in step.
     */
    private void gather() {
        if (!isGathering) {
            isGathering = true;
            Future<?> earlier = hasBacklog ? lastReplyOrTimeout() : Future.succeededFuture();
            earlier.onComplete(
                    answered ->
                            gatherUntil(
                                    System.nanoTime()
                                            + Math.min(roundTripNanos, GATHER_NANOS_MAX)));
        }
    }

    private Future<?> lastReplyOrTimeout() {
        lastReply = ContextTimers.within(eventLoop, REPLY_WAIT_MILLIS_MAX, lastReply);
        return lastReply;
    }

    private void gatherUntil(long deadlineNanos) {
        int before = started.get() + succeeded.size();
        Contexts.post(
                eventLoop,
                () -> {
                    if (started.get() + succeeded.size() != before
                            && System.nanoTime() - deadlineNanos < 0) {
                        gatherUntil(deadlineNanos);
                    } else {
                        isGathering = false;
                        acknowledgeSucceeded();
                        advance();
                    }
                });
    }

    private void acknowledgeSucceeded() {
        if (!succeeded.isEmpty()) {
            List<TakenEntry> entries = List.copyOf(succeeded);
            succeeded.clear();
            TopicGroup.byOrigin(entries).values().forEach(this::acknowledge);
        }
    }

    private void acknowledge(List<TakenEntry> entries) {
        long sentNanos = System.nanoTime();
        acknowledging += entries.size();
        Future<Void> answer =
                send("acknowledge ", entries, () -> track(group.acknowledge(entries)));
        releaseAfter(
                answer,
                entries,
                () -> {
                    roundTripNanos = System.nanoTime() - sentNanos;
                    acknowledging -= entries.size();
                    started.addAndGet(-entries.size());
                });
    }

    private <T> Future<T> track(Future<T> request) {
        Future<T> reply = Contexts.on(eventLoop, request).onFailure(failure -> stopTakingAhead());
        lastReply = reply;
        return reply;
    }

    /** Other workers can handle the entries that would wait here for a failing acknowledgement. */
    private void stopTakingAhead() {
        hasBacklog = false;
        if (isFull()) {
            giveBackWaiting();
        }
    }

    private Future<Void> send(
            String action, List<TakenEntry> entries, Supplier<Future<?>> request) {
        return RetryPolicy.GROUP
                .retry(eventLoop, group.metrics(), () -> !shutdown.closed().isComplete(), request)
                .onFailure(
                        refusal -> {
                            if (!WalrusClientException.isClosed(refusal)
                                    && !shutdown.closed().isComplete()) {
                                for (TakenEntry entry : entries) {
                                    report(context, "could not " + action + entry, refusal);
                                }
                            }
                        });
    }

    private Future<?> giveBack(TakenEntry entry, Throwable failure, boolean wasClosing) {
        int delayMillis = options.delayMillisAfter(entry.deliveries());
        return isDeclined(failure)
                ? group.giveBack(List.of(entry), delayMillis, GiveBack.UNHANDLED)
                : group.fail(entry, failure, delayMillis, wasClosing);
    }

    private void giveBackWaiting() {
        List<TakenEntry> unseen = handlers.removeWaiting();
        if (!unseen.isEmpty()) {
            Supplier<Future<?>> request = () -> group.giveBack(unseen, 0, GiveBack.UNHANDLED);
            // A worker that keeps running needs the room sooner than a failover would end.
            releaseAfter(
                    shutdown.hasBegun() ? send("give back ", unseen, request) : request.get(),
                    unseen,
                    () -> {});
        }
    }

    private void releaseAfter(Future<?> request, List<TakenEntry> entries, Runnable uncount) {
        unanswered++;
        Contexts.on(eventLoop, request)
                .onComplete(
                        answered -> {
                            unanswered--;
                            uncount.run();
                            entries.forEach(held::remove);
                            advance();
                        });
    }

    private Outcome outcomeOf(@Nullable Throwable failure) {
        if (failure == null) {
            return Outcome.SUCCEEDED;
        }
        return isDeclined(failure) || isCancelled(failure) ? Outcome.UNHANDLED : Outcome.FAILED;
    }

    private static boolean isDeclined(Throwable failure) {
        return GiveBack.UNHANDLED.equals(failure.getMessage());
    }

    /** Closing cancels a verticle's timers and fails its requests, which is not worth a report. */
    private boolean isCancelled(Throwable failure) {
        return (failure instanceof CancellationException || WalrusClientException.isClosed(failure))
                && shutdown.isForced();
    }

    private void report(Context where, String what, Throwable failure) {
        Handler<Throwable> current = exceptionHandler;
        if (current != null) {
            Contexts.post(where, () -> current.handle(failure));
        } else {
            ClientLog.LOGGER.log(Level.WARNING, "The worker of " + group + " " + what, failure);
        }
    }

    /** A failure before the handler has run. It is reported, but the delivery does not count. */
    static final class NotStarted extends RuntimeException {
        private static final long serialVersionUID = 1;
        private final Throwable reason;

        NotStarted(Throwable reason) {
            super(GiveBack.UNHANDLED, null, false, false);
            this.reason = reason;
        }
    }

    private final class Stopping implements WorkerShutdown.Worker {

        @Override
        public void advance() {
            GroupWorker.this.advance();
        }

        @Override
        public void giveBack(List<TakenEntry> entries, Supplier<Future<?>> request) {
            releaseAfter(send("give back ", entries, request), entries, () -> {});
        }

        @Override
        public void report(WalrusClientException unfinished) {
            GroupWorker.this.report(context, "did not stop cleanly", unfinished);
        }
    }

    /** Takes as many entries as the concurrency leaves room for. */
    private final class Takes implements PullLoop.Owner<TakenEntry> {
        private int asked;

        @Override
        public @Nullable Future<List<TakenEntry>> pull() {
            // Limits the entries whose holds have to be extended.
            int aheadMax = Command.BATCH_ENTRIES_MAX - options.getConcurrency();
            int ahead = hasBacklog ? Math.min(acknowledging, aheadMax) : 0;
            int room = options.getConcurrency() - held.size() + ahead;
            if (room <= 0 || shutdown.hasBegun() || isGathering) {
                return null;
            }
            asked = room;
            var take = new TakeOptions().setEntriesMax(room).setHoldMillis(options.getHoldMillis());
            // A request that does not wait follows the acknowledgement on the same connection.
            return ahead > 0
                    ? track(group.takeFromSeveral(take.setWaitMillis(0)))
                    : group.takeFromSeveral(take.setWaitMillis(WAIT_MILLIS));
        }

        @Override
        public void onEntries(List<TakenEntry> entries) {
            hasBacklog = entries.size() == asked;
            held.add(entries);
            handlers.add(entries);
            if (shutdown.hasBegun()) {
                advance();
            } else {
                queueDispatch();
                gather();
            }
        }

        /** Only the closing of the worker or of its client gets here. */
        @Override
        public void onFailure(Throwable failure) {
            shutdown.begin();
        }

        @Override
        public void onStall(Throwable failure) {
            report(context, "cannot take entries and keeps retrying", failure);
        }
    }
}
