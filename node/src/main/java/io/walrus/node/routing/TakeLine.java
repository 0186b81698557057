package io.walrus.node.routing;

import io.walrus.node.task.SerialTask;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The TAKE requests that wait for one group on this node, in their order. One at a time asks the
 * coordinator. The lock guards the queue.
 *
 * <p>A line that has got no entry for a whole tick starts a {@link Watch}, and does not ask again
 * until that ends. A busy line needs none, because its own node notices most new entries.
 */
final class TakeLine {

    /** Sends a TAKE or TAKER to the coordinator, to be answered at once. */
    @FunctionalInterface
    interface Coordinator {
        void ask(GroupCommand take, RoutedRequest request, Consumer<Reply> answer);
    }

    /**
     * A request for the coordinator's signal.
     *
     * @param ended completes when there may be an entry, or when the watch has failed or expired
     * @param isCurrent false once the group has another coordinator
     */
    record Watch(CompletionStage<?> ended, BooleanSupplier isCurrent) {}

    /**
     * A request and when it ends.
     *
     * @param nanosLeft the time until it is over; 0 or less if it is
     * @param ended called when it has its answer
     */
    record Waiting(
            GroupCommand.Take take, RoutedRequest request, LongSupplier nanosLeft, Runnable ended) {

        /** The request for the coordinator, with the verb that the client used. */
        GroupCommand withoutWaiting() {
            return request.command() instanceof GroupCommand.TakeRecords
                    ? new GroupCommand.TakeRecords(take.withoutWaiting())
                    : take.withoutWaiting();
        }

        /** Passes on the reply unless it is to wait for a better one. */
        boolean isAnswered(Reply reply) {
            boolean isNothingYet =
                    reply instanceof Reply.Empty
                            || reply instanceof Reply.Err err
                                    && (err.code().mayRetry() || err.code().mayHaveHappened());
            if (isNothingYet && !isLate()) {
                return false;
            }
            ended.run();
            request.answer().accept(reply);
            return true;
        }

        boolean isLate() {
            return nanosLeft.getAsLong() <= 0 || request.isAbandoned();
        }
    }

    /** Only a recent answer justifies EMPTY, so a line polls again this long before a time-out. */
    private static final long LAST_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final Coordinator coordinator;
    private final Runnable requestTick;
    private final Deque<Waiting> waiting = new ArrayDeque<>();
    private final SerialTask asking = new SerialTask(this::askForFirst);

    /** The answer for requests whose time is up before it is their turn. */
    private Reply whenLate = Reply.empty();

    /** Whether the coordinator has answered anything but EMPTY since the last tick. */
    private boolean isBusy = true;

    private volatile @Nullable Watch watch;

    TakeLine(Coordinator coordinator, Runnable requestTick) {
        this.requestTick = requestTick;
        this.coordinator = coordinator;
    }

    /**
     * @param reply what the coordinator has just answered to it
     */
    synchronized void add(Waiting one, Reply reply) {
        waiting.add(one);
        note(reply);
    }

    /** Whether no request is here, nor may come back. */
    synchronized boolean isIdle() {
        return waiting.isEmpty() && asking.isIdle();
    }

    /**
     * Ends the requests whose time is up, and asks the coordinator unless a watch makes that
     * unnecessary.
     *
     * @return the nanoseconds until the line needs another tick; 0 or less while it polls
     */
    long tick(Supplier<Optional<Watch>> newWatch) {
        endLate();
        long nanosLeft = Long.MAX_VALUE;
        boolean isQuiet;
        synchronized (this) {
            for (Waiting one : waiting) {
                nanosLeft = Math.min(nanosLeft, one.nanosLeft().getAsLong());
            }
            isQuiet =
                    !isBusy
                            && whenLate instanceof Reply.Empty
                            && !waiting.isEmpty()
                            && asking.isIdle();
            isBusy = false;
        }
        Watch running = watch;
        if (running == null || !running.isCurrent().getAsBoolean()) {
            running = isQuiet ? newWatch.get().orElse(null) : null;
            begin(running);
        }
        if (running != null && isQuiet && nanosLeft > LAST_POLL_NANOS) {
            return nanosLeft - LAST_POLL_NANOS;
        }
        asking.request();
        return 0;
    }

    private void begin(@Nullable Watch started) {
        watch = started;
        if (started != null) {
            started.ended()
                    .whenComplete(
                            (signal, failure) -> {
                                if (started.equals(watch)) {
                                    watch = null;
                                    requestTick.run();
                                    look();
                                }
                            });
        }
    }

    /** Asks for the first request, and for the next ones as long as there are entries. */
    void look() {
        endLate();
        asking.request();
    }

    private void endLate() {
        var late = new ArrayList<Waiting>();
        Reply reply;
        synchronized (this) {
            waiting.removeIf(one -> one.isLate() && late.add(one));
            reply = whenLate;
        }
        late.forEach(one -> one.isAnswered(reply));
    }

    private CompletionStage<Void> askForFirst() {
        Waiting first;
        synchronized (this) {
            first = waiting.poll();
        }
        if (first == null) {
            return CompletableFuture.completedFuture(null);
        }
        var asked = new CompletableFuture<Void>();
        coordinator.ask(
                first.withoutWaiting(),
                first.request(),
                reply -> {
                    note(reply);
                    if (first.isAnswered(reply)) {
                        look();
                    } else {
                        putBack(first);
                    }
                    asked.complete(null);
                });
        return asked;
    }

    private synchronized void putBack(Waiting first) {
        waiting.addFirst(first);
    }

    /** Only a coordinator can say that nothing is there, so EMPTY never replaces an error. */
    private synchronized void note(Reply reply) {
        if (!(reply instanceof Reply.Empty)) {
            isBusy = true;
            requestTick.run();
        }
        if (!(reply instanceof Reply.Err err)) {
            whenLate = Reply.empty();
        } else if (err.code().mayRetry()) {
            whenLate = err;
        } else if (err.code().mayHaveHappened()) {
            whenLate =
                    new Reply.Err(
                            ErrorCode.NO_LEADER,
                            "the group's coordinator is not responding; try again");
        }
    }
}
