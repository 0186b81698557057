package io.walrus.node.routing;

import io.walrus.node.task.SerialTask;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The TAKE requests that wait for one group on this node, in their order. One at a time asks the
 * coordinator. The lock guards the queue.
 */
final class TakeLine {

    /** Sends a TAKE or TAKER to the coordinator, to be answered at once. */
    @FunctionalInterface
    interface Coordinator {
        void ask(GroupCommand take, RoutedRequest request, Consumer<Reply> answer);
    }

    /**
     * A request and when it ends.
     *
     * @param isOver whether its time is up
     * @param ended called when it has its answer
     */
    record Waiting(
            GroupCommand.Take take, RoutedRequest request, BooleanSupplier isOver, Runnable ended) {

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
            if (isNothingYet && !isOver.getAsBoolean() && !request.isAbandoned()) {
                return false;
            }
            ended.run();
            request.answer().accept(reply);
            return true;
        }

        boolean isLate() {
            return isOver.getAsBoolean() || request.isAbandoned();
        }
    }

    private final Coordinator coordinator;
    private final Deque<Waiting> waiting = new ArrayDeque<>();
    private final SerialTask asking = new SerialTask(this::askForFirst);

    /** The answer for requests whose time is up before it is their turn. */
    private Reply whenLate = Reply.empty();

    TakeLine(Coordinator coordinator) {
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

    /** Asks for the first request, and for the next ones as long as there are entries. */
    void look() {
        var late = new ArrayList<Waiting>();
        Reply reply;
        synchronized (this) {
            waiting.removeIf(one -> one.isLate() && late.add(one));
            reply = whenLate;
        }
        late.forEach(one -> one.isAnswered(reply));
        asking.request();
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
