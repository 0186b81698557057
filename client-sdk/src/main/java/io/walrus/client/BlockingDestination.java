package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.streams.Pipe;
import io.vertx.core.streams.WriteStream;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * The end of a pipe that a blocking consumer reads from. A write succeeds only when the consumer
 * has asked for the next element, so the source learns what has really been processed.
 *
 * <p>The lock guards the queue, the waiting consumer and the drain handler.
 */
final class BlockingDestination<T> implements WriteStream<T> {

    private static final int QUEUED_MAX = 256;

    /** An element, or the end of the pipe if the element is null. */
    private record Write<T>(@Nullable T element, Promise<Void> done) {}

    private final Queue<Write<T>> writes = new ArrayDeque<>();
    private @Nullable Promise<Write<T>> waiting;
    private @Nullable Handler<Void> drainHandler;

    private BlockingDestination() {}

    static <T> Stream<T> streamOf(Pipe<T> pipe) {
        var destination = new BlockingDestination<T>();
        return StreamSupport.stream(destination.new Elements(pipe.to(destination)), false);
    }

    @Override
    public Future<Void> write(T element) {
        return add(element);
    }

    @Override
    public Future<Void> end() {
        return add(null);
    }

    private synchronized Future<Void> add(@Nullable T element) {
        var write = new Write<T>(element, Promise.promise());
        if (waiting == null) {
            writes.add(write);
        } else {
            waiting.complete(write);
            waiting = null;
        }
        return write.done().future();
    }

    private Future<Write<T>> next() {
        Promise<Write<T>> next = Promise.promise();
        Handler<Void> drained;
        synchronized (this) {
            if (!writes.isEmpty()) {
                return Future.succeededFuture(writes.remove());
            }
            waiting = next;
            drained = drainHandler;
            drainHandler = null;
        }
        if (drained != null) {
            drained.handle(null);
        }
        return next.future();
    }

    @Override
    public synchronized boolean writeQueueFull() {
        return writes.size() >= QUEUED_MAX;
    }

    /** The consumer may have emptied the queue since the pipe found it full. */
    @Override
    public WriteStream<T> drainHandler(@Nullable Handler<Void> handler) {
        boolean isDrained;
        synchronized (this) {
            isDrained = waiting != null;
            drainHandler = isDrained ? null : handler;
        }
        if (isDrained && handler != null) {
            handler.handle(null);
        }
        return this;
    }

    @Override
    public WriteStream<T> setWriteQueueMaxSize(int maxSize) {
        return this;
    }

    @Override
    public WriteStream<T> exceptionHandler(@Nullable Handler<Throwable> handler) {
        return this;
    }

    /** Used by the consumer's thread only. */
    private final class Elements extends Spliterators.AbstractSpliterator<T> {

        private final Future<Void> piped;
        private @Nullable Write<T> current;

        Elements(Future<Void> piped) {
            super(Long.MAX_VALUE, Spliterator.ORDERED | Spliterator.NONNULL);
            this.piped = piped;
        }

        @Override
        public boolean tryAdvance(Consumer<? super T> action) {
            if (current != null) {
                current.done().tryComplete();
            }
            if (current == null || current.element() != null) {
                current = next().await();
            }
            T element = current.element();
            if (element == null) {
                current.done().tryComplete();
                piped.await();
                return false;
            }
            action.accept(element);
            return true;
        }

        /** Splitting would read ahead of the consumer. */
        @Override
        public @Nullable Spliterator<T> trySplit() {
            return null;
        }
    }
}
