package io.walrus.node.adapter.verb;

import io.walrus.metadata.GroupTopic;
import io.walrus.node.routing.RoutedRequest;
import io.walrus.node.routing.wait.Waiters;
import io.walrus.node.routing.wait.Waiters.Event;
import io.walrus.node.segment.Reason;
import io.walrus.node.task.Limit;
import io.walrus.node.task.SerialTask;
import io.walrus.node.task.Shares;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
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

/**
 * TAKE and TAKER requests that wait until their group has an entry.
 *
 * <p>They wait in line on the node that their client asked, so that they block nothing between
 * nodes. The first of a line asks the coordinator again whenever {@link Waiters} wakes the line;
 * once it gets entries, the next one asks. A line is shared by all incarnations of a group, because
 * each request is routed with its own ids whenever it asks. Any thread may call; nothing blocks.
 */
final class LongTakes {

    /** Sends a TAKE or TAKER to the coordinator, to be answered at once. */
    @FunctionalInterface
    interface Coordinator {
        void ask(GroupCommand take, RoutedRequest request, Consumer<Reply> answer);
    }

    private static final int WAITING_MAX = 20_000;

    /** Only an answer of the coordinator that is this recent justifies EMPTY. */
    private static final long RECENT_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final Coordinator coordinator;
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
    LongTakes(
            Coordinator coordinator,
            Predicate<String> watch,
            Waiters waiters,
            LongSupplier clockNanos) {
        this.coordinator = coordinator;
        this.watch = watch;
        this.waiters = waiters;
        this.clockNanos = clockNanos;
    }

    double usedRatio() {
        return (double) count.get() / WAITING_MAX;
    }

    /** Replies with entries once there are some; at the time-out, with EMPTY or the last error. */
    void add(GroupCommand.Take take, RoutedRequest request) {
        String user = request.requester().chargedUser();
        int free = WAITING_MAX - count.incrementAndGet();
        Optional<String> refusal =
                free < 0
                        ? Optional.of(
                                "this node has reached its limit of %d waiting workers; try again later"
                                        .formatted(WAITING_MAX))
                        : shares.tryAdd(user, 1, free);
        if (refusal.isPresent()) {
            count.decrementAndGet();
            request.answer().accept(new Reply.Err(ErrorCode.BUSY, refusal.get()));
            return;
        }
        var worker = new Worker(take, request, user);
        // The first question does not queue: many workers get entries at the same time.
        worker.ask(
                reply -> {
                    if (!worker.isAnswered(reply)) {
                        queue(worker, reply);
                    }
                });
    }

    private void queue(Worker worker, Reply reply) {
        Line line =
                lines.compute(
                        worker.state,
                        (state, known) -> {
                            Line joined =
                                    known == null ? new Line(worker.take.topic(), state) : known;
                            joined.add(worker, reply);
                            return joined;
                        });
        worker.waiter.at(worker.deadlineNanos).whenAbandoned(worker::isOver);
        line.waiter.retrySoon();
    }

    /** Returns the number of groups that have a line. */
    int groups() {
        return lines.size();
    }

    /** One request. */
    private final class Worker {
        private final long number = numbers.getAndIncrement();
        private final GroupCommand.Take take;
        private final RoutedRequest request;
        private final String user;
        private final String state;
        private final long deadlineNanos;
        private final Waiters.Waiter waiter = waiters.add(this::leave);

        Worker(GroupCommand.Take take, RoutedRequest request, String user) {
            this.user = user;
            this.take = take;
            this.request = request;
            this.state = new GroupTopic(request.pin().foundTopicId(), take.group()).name();
            this.deadlineNanos =
                    clockNanos.getAsLong() + TimeUnit.MILLISECONDS.toNanos(take.waitMillis());
        }

        /** Asks with the verb that the client used. */
        void ask(Consumer<Reply> answer) {
            coordinator.ask(
                    request.command() instanceof GroupCommand.TakeRecords
                            ? new GroupCommand.TakeRecords(take.withoutWaiting())
                            : take.withoutWaiting(),
                    request,
                    answer);
        }

        /** Passes on the reply, unless there is time to wait for a better one. */
        boolean isAnswered(Reply reply) {
            boolean isNothingYet =
                    reply instanceof Reply.Empty
                            || (reply instanceof Reply.Err err
                                    && (err.code().mayRetry() || err.code().mayHaveHappened()));
            if (isNothingYet && !isOver()) {
                return false;
            }
            answer(reply);
            return true;
        }

        void answer(Reply reply) {
            waiter.cancel();
            count.decrementAndGet();
            shares.remove(user, 1);
            request.answer().accept(reply);
        }

        boolean isOver() {
            return clockNanos.getAsLong() - deadlineNanos >= 0
                    || request.isAbandoned()
                    || waiters.isStopping();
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
     * guards the queue and the latest reply.
     *
     * <p>A line watches the coordinator from the tick after an EMPTY. That spares a busy group a
     * watch for each entry, since its own node notices most of them. It also paces the line if
     * watches end at once, as they do at older coordinators.
     */
    private final class Line {
        private final String state;
        private final Waiters.Waiter waiter = waiters.add(this::tick);
        private final SerialTask asking = new SerialTask(this::askForFirst);
        private final NavigableMap<Long, Worker> queue = new TreeMap<>();

        /** EMPTY, or the error for requests whose time is up before it is their turn. */
        private Reply latest = Reply.empty();

        private long latestNanos;

        Line(String topic, String state) {
            this.state = state;
            Runnable wake = this::wake;
            waiter.on(Event.ENTRIES, topic, wake)
                    .on(Event.WORK, state, wake)
                    // Lets a follower see that workers wait for the entries that it stores.
                    .on(Event.WORK, topic, () -> {});
        }

        synchronized void add(Worker worker, Reply reply) {
            queue.put(worker.number, worker);
            note(reply);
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
            return latest instanceof Reply.Err;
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
                            reply -> {
                                onReply(first.getValue(), reply);
                                asked.complete(null);
                            });
            return asked;
        }

        private void onReply(Worker first, Reply reply) {
            if (first.isAnswered(reply)) {
                note(reply);
                asking.request();
                return;
            }
            add(first, reply);
            waiter.retrySoon();
            // Its timer may have found it out of line.
            if (first.isOver()) {
                end(first);
            }
        }

        /** Ends a request whose time is up, unless it is asking, in which case the reply does. */
        void end(Worker worker) {
            Reply reply;
            boolean isRecent;
            synchronized (this) {
                if (queue.remove(worker.number) == null) {
                    return;
                }
                reply = latest;
                isRecent = clockNanos.getAsLong() - latestNanos < RECENT_NANOS;
            }
            waiter.retrySoon();
            if (isRecent
                    || reply instanceof Reply.Err
                    || worker.request.isAbandoned()
                    || waiters.isStopping()) {
                worker.answer(reply);
            } else {
                worker.ask(
                        last -> {
                            note(last);
                            worker.answer(last);
                        });
            }
        }

        /** Only a coordinator can say that nothing is there, so EMPTY never replaces an error. */
        private synchronized void note(Reply reply) {
            if (!(reply instanceof Reply.Err err)) {
                latest = Reply.empty();
                latestNanos = clockNanos.getAsLong();
            } else if (err.code().mayRetry()) {
                latest = err;
            } else if (err.code().mayHaveHappened()) {
                latest =
                        Reason.PEER_UNAVAILABLE
                                .refusal("the group's coordinator is not responding; try again")
                                .reply();
            }
        }
    }
}
