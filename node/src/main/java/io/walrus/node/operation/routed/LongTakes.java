package io.walrus.node.operation.routed;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.routing.wait.Waiters;
import io.walrus.node.routing.wait.Waiters.Event;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.task.Limit;
import io.walrus.node.task.Requester;
import io.walrus.node.task.SerialTask;
import io.walrus.node.task.Shares;
import io.walrus.node.task.Stages;
import io.walrus.protocol.ErrorCode;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Workers that wait until their group has an entry.
 *
 * <p>They wait in line on the node that their client asked, so that they block nothing between
 * nodes. The first of a line asks the coordinator again whenever {@link Waiters} wakes the line;
 * once it gets entries, the next one asks. A line is shared by all incarnations of a group, because
 * each request is routed with its own ids whenever it asks. Any thread may call; nothing blocks.
 */
final class LongTakes {
    private static final int WAITING_MAX = 20_000;

    /** Only a coordinator's answer that is this recent justifies an empty result. */
    private static final long RECENT_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** The result of one attempt. A refused one has no entries. */
    private record Outcome(List<Buffer> entries, @Nullable RefusedException refusal) {
        static final Outcome EMPTY = new Outcome(List.of(), null);

        static Outcome of(RefusedException refusal) {
            return new Outcome(List.of(), refusal);
        }

        boolean isNothingYet() {
            return refusal == null
                    ? entries.isEmpty()
                    : refusal.code().mayRetry() || refusal.code().mayHaveHappened();
        }
    }

    private final Predicate<String> watch;
    private final Waiters waiters;
    private final LongSupplier clockNanos;

    /** By the topic of the group's state. Lines are joined and removed within {@code compute}. */
    private final Map<String, Line> lines = new ConcurrentHashMap<>();

    private final AtomicInteger count = new AtomicInteger();
    private final Shares shares = new Shares(Limit.WAITING_TAKES);
    private final AtomicLong numbers = new AtomicLong();

    /**
     * @param watch watches the coordinator, given the topic of a group's state; returns false if
     *     this node does not know that topic
     */
    LongTakes(Predicate<String> watch, Waiters waiters, LongSupplier clockNanos) {
        this.watch = watch;
        this.waiters = waiters;
        this.clockNanos = clockNanos;
    }

    double usedRatio() {
        return (double) count.get() / WAITING_MAX;
    }

    boolean hasPlentyOfRoomFor(int workers) {
        return count.get() + workers <= WAITING_MAX / 2;
    }

    /**
     * Returns a worker that has yet to be started.
     *
     * @param state the topic of the group's state
     * @param attempt asks the coordinator, which answers at once
     */
    Worker newWorker(
            String partition,
            String state,
            int waitMillis,
            Requester requester,
            Supplier<CompletionStage<List<Buffer>>> attempt) {
        return new Worker(partition, state, waitMillis, requester, attempt);
    }

    /** Returns the number of groups that have a line. */
    int groups() {
        return lines.size();
    }

    /** One request. */
    final class Worker {
        private final long number = numbers.getAndIncrement();
        private final String partition;
        private final String state;
        private final Requester requester;
        private final String user;
        private final Supplier<CompletionStage<List<Buffer>>> attempt;
        private final long deadlineNanos;
        private final Waiters.Waiter waiter = waiters.add(this::leave);
        private final CompletableFuture<List<Buffer>> result = new CompletableFuture<>();
        private volatile boolean isEnded;

        /** Until it has asked, it could miss an entry that was appended before its request. */
        private volatile boolean hasAsked;

        private Worker(
                String partition,
                String state,
                int waitMillis,
                Requester requester,
                Supplier<CompletionStage<List<Buffer>>> attempt) {
            this.partition = partition;
            this.state = state;
            this.requester = requester;
            this.user = requester.chargedUser();
            this.attempt = attempt;
            this.deadlineNanos = clockNanos.getAsLong() + TimeUnit.MILLISECONDS.toNanos(waitMillis);
        }

        /**
         * Completes with entries once there are some; at the timeout, with none or the last
         * refusal.
         */
        CompletionStage<List<Buffer>> result() {
            return result;
        }

        /**
         * @param isKnownEmpty whether a watch has been silent since the coordinator's last answer,
         *     so that it need not be asked before the waiting
         */
        void start(boolean isKnownEmpty) {
            int free = WAITING_MAX - count.incrementAndGet();
            Optional<String> refusal =
                    free < 0
                            ? Optional.of(
                                    "this node has reached its limit of %d waiting workers; try again later"
                                            .formatted(WAITING_MAX))
                            : shares.tryAdd(user, 1, free);
            if (refusal.isPresent()) {
                count.decrementAndGet();
                result.completeExceptionally(new RefusedException(ErrorCode.BUSY, refusal.get()));
                return;
            }
            if (isKnownEmpty) {
                queue(null);
                return;
            }
            // The first question does not queue: many workers get entries at the same time.
            ask(
                    outcome -> {
                        if (!isAnswered(outcome)) {
                            queue(outcome);
                        }
                    });
        }

        /** Stops waiting. An attempt that is in flight still determines the result. */
        void end() {
            isEnded = true;
            leave();
        }

        private void queue(@Nullable Outcome outcome) {
            Line line =
                    lines.compute(
                            state,
                            (same, known) -> {
                                Line joined = known == null ? new Line(partition, state) : known;
                                joined.add(this, outcome);
                                return joined;
                            });
            waiter.at(deadlineNanos).whenAbandoned(this::isOver);
            line.waiter.retrySoon();
            if (isEnded) {
                line.end(this);
            }
        }

        private void ask(Consumer<Outcome> answer) {
            hasAsked = true;
            Stages.onComplete(
                    CompletableFuture.completedStage(attempt).thenCompose(Supplier::get),
                    entries -> answer.accept(new Outcome(entries, null)),
                    failure -> answer.accept(Outcome.of(Refusals.from(failure))));
        }

        /** Passes on the outcome, unless there is time to wait for a better one. */
        private boolean isAnswered(Outcome outcome) {
            if (outcome.isNothingYet() && !isOver()) {
                return false;
            }
            answer(outcome);
            return true;
        }

        private void answer(Outcome outcome) {
            waiter.cancel();
            count.decrementAndGet();
            shares.remove(user, 1);
            Stages.complete(result, outcome.entries(), outcome.refusal());
        }

        private boolean isOver() {
            return clockNanos.getAsLong() - deadlineNanos >= 0 || isAbandoned();
        }

        private boolean isAbandoned() {
            return isEnded || !requester.isConnected() || waiters.isStopping();
        }

        private void leave() {
            Line line = lines.get(state);
            if (!isOver()) {
                waiter.at(deadlineNanos);
            } else if (line != null) {
                line.end(this);
            }
        }
    }

    /**
     * The requests that wait for one group, of which one at a time asks the coordinator. The lock
     * guards the queue and the latest outcome.
     *
     * <p>A line watches the coordinator from the tick after an empty result. That spares a busy
     * group a watch for each entry, since its own node notices most of them. It also paces the line
     * if watches end at once, as they do at older coordinators.
     */
    private final class Line {
        private final String state;
        private final Waiters.Waiter waiter = waiters.add(this::tick);
        private final SerialTask asking = new SerialTask(this::askForFirst);
        private final NavigableMap<Long, Worker> queue = new TreeMap<>();

        /** The outcome for requests whose time is up before it is their turn. */
        private Outcome latest = Outcome.EMPTY;

        private long latestNanos;

        Line(String topic, String state) {
            this.state = state;
            Runnable wake = this::wake;
            waiter.on(Event.ENTRIES, topic, wake)
                    .on(Event.WORK, state, wake)
                    // Lets a follower see that workers wait for the entries that it stores.
                    .on(Event.WORK, topic, () -> {});
        }

        synchronized void add(Worker worker, @Nullable Outcome outcome) {
            queue.put(worker.number, worker);
            if (outcome != null) {
                note(outcome);
            }
        }

        private void wake() {
            if (waiters.isStopping()) {
                workers().forEach(this::end);
            } else {
                asking.request();
            }
        }

        private synchronized List<Worker> workers() {
            return List.copyOf(queue.values());
        }

        private void tick() {
            boolean isGone =
                    lines.computeIfPresent(state, (same, line) -> line.isIdle() ? null : line)
                            != this;
            if (isGone) {
                waiter.cancel();
            } else if (!asking.isIdle()) {
                waiter.retrySoon();
            } else if (hasFailed() || !watch.test(state)) {
                asking.request();
            }
        }

        private synchronized boolean isIdle() {
            return queue.isEmpty() && asking.isIdle();
        }

        private synchronized boolean hasFailed() {
            return latest.refusal() != null;
        }

        private CompletionStage<Void> askForFirst() {
            Map.Entry<Long, Worker> first;
            synchronized (this) {
                first = queue.pollFirstEntry();
            }
            if (first == null) {
                waiter.retrySoon();
                return CompletableFuture.completedStage(null);
            }
            var asked = new CompletableFuture<Void>();
            first.getValue()
                    .ask(
                            outcome -> {
                                onOutcome(first.getValue(), outcome);
                                asked.complete(null);
                            });
            return asked;
        }

        private void onOutcome(Worker first, Outcome outcome) {
            if (first.isAnswered(outcome)) {
                note(outcome);
                asking.request();
                return;
            }
            add(first, outcome);
            waiter.retrySoon();
            // Its timer may have found it out of line.
            if (first.isOver()) {
                end(first);
            }
        }

        /** Ends a request whose time is up, unless it is asking, in which case the outcome does. */
        void end(Worker worker) {
            Outcome outcome;
            boolean isRecent;
            synchronized (this) {
                if (queue.remove(worker.number) == null) {
                    return;
                }
                outcome = latest;
                isRecent = worker.hasAsked && clockNanos.getAsLong() - latestNanos < RECENT_NANOS;
            }
            waiter.retrySoon();
            if (isRecent || outcome.refusal() != null || worker.isAbandoned()) {
                worker.answer(outcome);
            } else {
                worker.ask(
                        last -> {
                            note(last);
                            worker.answer(last);
                        });
            }
        }

        /** Only a coordinator can say that nothing is there, so a final refusal changes nothing. */
        private synchronized void note(Outcome outcome) {
            RefusedException refusal = outcome.refusal();
            if (refusal == null) {
                latest = Outcome.EMPTY;
                latestNanos = clockNanos.getAsLong();
            } else if (refusal.code().mayRetry()) {
                latest = outcome;
            } else if (refusal.code().mayHaveHappened()) {
                latest =
                        Outcome.of(
                                Reason.PEER_UNAVAILABLE.refusal(
                                        "the group's coordinator is not responding; try again"));
            }
        }
    }
}
