package io.walrus.node.routing;

import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The TAKE requests that wait for one group on this node, in their order. One at a time asks the
 * coordinator. The lock guards the queue.
 */
final class TakeLine {

    /** Sends a TAKE to the coordinator, to be answered at once. */
    @FunctionalInterface
    interface Coordinator {
        void ask(GroupCommand.Take take, RoutedRequest request, Consumer<Reply> answer);
    }

    /**
     * A request and when it ends.
     *
     * @param isOver whether its time is up
     * @param ended called when it has its answer
     */
    record Waiting(
            GroupCommand.Take take, RoutedRequest request, BooleanSupplier isOver, Runnable ended) {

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
    private boolean isAsking;

    /** Something has changed since the question under way was asked. */
    private boolean isOutdated;

    TakeLine(Coordinator coordinator) {
        this.coordinator = coordinator;
    }

    synchronized void add(Waiting one) {
        waiting.add(one);
    }

    /** Whether no request is here, nor may come back. */
    synchronized boolean isIdle() {
        return waiting.isEmpty() && !isAsking;
    }

    /** Asks for the first request, and for the next ones as long as there are entries. */
    void look() {
        late().forEach(one -> one.isAnswered(Reply.empty()));
        Waiting first = next();
        if (first != null) {
            coordinator.ask(
                    first.take().withoutWaiting(),
                    first.request(),
                    reply -> {
                        boolean isAnswered = first.isAnswered(reply);
                        boolean hasNews = goOn(isAnswered ? null : first);
                        if (isAnswered || hasNews) {
                            look();
                        }
                    });
        }
    }

    private synchronized List<Waiting> late() {
        var late = new ArrayList<Waiting>();
        waiting.removeIf(one -> one.isLate() && late.add(one));
        return late;
    }

    private synchronized Waiting next() {
        isOutdated = isAsking;
        if (isAsking) {
            return null;
        }
        Waiting next = waiting.poll();
        isAsking = next != null;
        return next;
    }

    private synchronized boolean goOn(Waiting back) {
        isAsking = false;
        if (back != null) {
            waiting.addFirst(back);
        }
        return isOutdated;
    }
}
