package io.walrus.client;

import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.streams.ReadStream;
import io.walrus.protocol.GroupCommand.GiveBack;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * Entries taken from a group, no more than there is demand for.
 *
 * <p>Whoever gets an entry calls {@link TopicGroup#acknowledge}, {@link TopicGroup#giveBack} or, to
 * keep it for longer, {@link TopicGroup#extend}. A refusal that may be retried is, after a pause;
 * another failure goes to the exception handler and ends the stream. Handlers run on the context
 * that created the stream; every method may be called from any thread.
 */
public final class GroupStream implements ReadStream<TakenEntry> {

    private static final int RETRY_MILLIS = 100;

    private final Vertx vertx;
    private final TopicGroup group;
    private final TakeOptions options;

    // Read and written on the context only.
    private final StreamBuffer<TakenEntry> buffer;
    private final Deque<TakenEntry> unhandled = new ArrayDeque<>();
    private boolean taking;

    /**
     * Set by the thread that stops the stream, so that a reply in the context's queue is given
     * back.
     */
    private volatile boolean finished;

    GroupStream(Vertx vertx, TopicGroup group, TakeOptions options) {
        this.vertx = vertx;
        this.group = group;
        this.options = options;
        this.buffer = new StreamBuffer<>(vertx.getOrCreateContext());
    }

    /**
     * Sets who gets the entries and starts the stream; null stops it for good, and gives back the
     * entries that the handler has not seen.
     */
    @Override
    public GroupStream handler(Handler<TakenEntry> handler) {
        if (handler == null) {
            finished = true;
        }
        return onContext(
                () -> {
                    if (handler == null) {
                        buffer.handler(null);
                        giveBackUnhandled();
                    } else {
                        buffer.handler(entry -> handler.handle(unhandled.remove()));
                    }
                });
    }

    @Override
    public GroupStream pause() {
        return onContext(buffer::pause);
    }

    @Override
    public GroupStream resume() {
        return fetch(Long.MAX_VALUE);
    }

    @Override
    public GroupStream fetch(long amount) {
        if (amount < 0) {
            throw new IllegalArgumentException("a demand is at least 0; came: " + amount);
        }
        return onContext(() -> buffer.fetch(amount));
    }

    /** Called after the failure that ends the stream. */
    @Override
    public GroupStream endHandler(Handler<Void> handler) {
        return onContext(() -> buffer.endHandler(handler));
    }

    /**
     * Called with the failure that ends the stream; without it, it goes to the context's exception
     * handler.
     */
    @Override
    public GroupStream exceptionHandler(Handler<Throwable> handler) {
        return onContext(() -> buffer.exceptionHandler(handler));
    }

    private GroupStream onContext(Runnable change) {
        buffer.change(change, this::advance);
        return this;
    }

    private void advance() {
        if (finished || !buffer.deliver(entry -> {}) || finished) {
            return;
        }
        if (!taking && buffer.isEmpty() && buffer.demand() > 0) {
            taking = true;
            int entries = (int) Math.min(buffer.demand(), options.getEntriesMax());
            group.take(new TakeOptions(options).setEntriesMax(entries))
                    .onComplete(this::onTaken, this::onFailure);
        }
    }

    private void onTaken(List<TakenEntry> entries) {
        taking = false;
        unhandled.addAll(entries);
        if (finished) {
            giveBackUnhandled();
        } else {
            buffer.add(entries);
            advance();
        }
    }

    private void giveBackUnhandled() {
        group.giveBack(List.copyOf(unhandled), 0, GiveBack.UNHANDLED);
        unhandled.clear();
    }

    private void onFailure(Throwable failure) {
        if (WalrusClientException.mayRepeat(failure)) {
            vertx.setTimer(
                    RETRY_MILLIS,
                    timer -> {
                        taking = false;
                        advance();
                    });
        } else if (!finished) {
            finished = true;
            buffer.end(failure);
        }
    }
}
