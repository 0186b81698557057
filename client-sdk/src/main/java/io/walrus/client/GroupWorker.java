package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.walrus.protocol.GroupCommand.GiveBack;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;

/**
 * Has entries of a group done by a handler, whose future decides: success acknowledges, failure
 * gives back. A handler that throws or returns null has failed. A failure with the message {@link
 * GiveBack#UNHANDLED} uses up no delivery.
 *
 * <p>The handler runs on the context that created the worker, for no more entries at a time than
 * the options say. While it works on an entry, the entry is kept, however long that takes. Where
 * the cluster cannot be reached the worker tries again until it is closed. Another failure, such as
 * a group that does not exist, ends it and goes to the context's exception handler.
 */
public final class GroupWorker {

    /** Short, so that closing does not wait for long. */
    private static final int WAIT_MILLIS = 1_000;

    private static final int RETRY_MILLIS = 100;
    private static final int EXTENDS_PER_HOLD = 3;

    private final Vertx vertx;
    private final Context context;
    private final TopicGroup group;
    private final GroupWorkerOptions options;
    private final Function<TakenEntry, Future<?>> handler;

    // Read and written on the context only.
    // By identity, since an entry of a recreated group can equal one of its predecessor.
    private final Set<TakenEntry> atHand = Collections.newSetFromMap(new IdentityHashMap<>());

    private final Promise<Void> closed = Promise.promise();
    private boolean isTaking;
    private long extending;

    /** Set by the thread that closes, so that a reply in the context's queue is given back. */
    private volatile boolean isClosing;

    GroupWorker(
            Vertx vertx,
            TopicGroup group,
            GroupWorkerOptions options,
            Function<TakenEntry, Future<?>> handler) {
        this.vertx = vertx;
        this.context = vertx.getOrCreateContext();
        this.group = group;
        this.options = options;
        this.handler = handler;
    }

    void start() {
        context.runOnContext(
                turn -> {
                    long often = Math.max(1, options.getHoldMillis() / EXTENDS_PER_HOLD);
                    extending = vertx.setPeriodic(often, timer -> extend());
                    goOn();
                });
    }

    /** Takes nothing more; completes when the work at hand is done and acknowledged. */
    public Future<Void> close() {
        isClosing = true;
        context.runOnContext(turn -> goOn());
        return closed.future();
    }

    private void goOn() {
        int room = options.getConcurrency() - atHand.size();
        if (isClosing) {
            if (atHand.isEmpty() && !isTaking && closed.tryComplete()) {
                vertx.cancelTimer(extending);
            }
        } else if (room > 0 && !isTaking) {
            isTaking = true;
            group.take(
                            new TakeOptions()
                                    .setEntriesMax(room)
                                    .setHoldMillis(options.getHoldMillis())
                                    .setWaitMillis(WAIT_MILLIS))
                    .onComplete(this::taken, this::notTaken);
        }
    }

    private void taken(List<TakenEntry> entries) {
        isTaking = false;
        atHand.addAll(entries);
        if (isClosing) {
            group.giveBack(entries, 0, GiveBack.UNHANDLED).onComplete(done -> finished(entries));
        } else {
            entries.forEach(this::handle);
            goOn();
        }
    }

    private void notTaken(Throwable failure) {
        if (!WalrusClientException.mayRepeat(failure)) {
            isTaking = false;
            isClosing = true;
            goOn();
            StreamBuffer.throwUnlessClosed(context, failure);
            return;
        }
        vertx.setTimer(
                RETRY_MILLIS,
                timer -> {
                    isTaking = false;
                    goOn();
                });
    }

    private void handle(TakenEntry entry) {
        Future<?> done;
        try {
            done = Objects.requireNonNull(handler.apply(entry), "the handler returned no future");
        } catch (Throwable thrown) {
            done = Future.failedFuture(thrown);
        }
        done.onComplete(result -> context.runOnContext(turn -> settle(entry, result.cause())));
    }

    private void settle(TakenEntry entry, Throwable failure) {
        Future<?> settled =
                failure == null
                        ? group.acknowledge(entry)
                        : group.giveBack(
                                List.of(entry), options.getDelayMillis(), reasonOf(failure));
        settled.onComplete(
                done -> finished(List.of(entry)),
                lost -> {
                    if (WalrusClientException.mayRepeat(lost)) {
                        vertx.setTimer(RETRY_MILLIS, timer -> settle(entry, failure));
                    } else {
                        finished(List.of(entry));
                    }
                });
    }

    private static String reasonOf(Throwable failure) {
        return GiveBack.UNHANDLED.equals(failure.getMessage())
                ? GiveBack.UNHANDLED
                : failure.toString();
    }

    private void finished(List<TakenEntry> entries) {
        entries.forEach(atHand::remove);
        goOn();
    }

    /** What cannot be kept goes to another worker, and this one finishes it all the same. */
    private void extend() {
        group.extend(List.copyOf(atHand), options.getHoldMillis());
    }
}
