package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.streams.Pipe;
import io.vertx.core.streams.WriteStream;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A pipe that shows each write to its source. Vert.x's pipe returns from the source's handler as
 * soon as a write has started, so the source could not tell otherwise when an entry is safe.
 */
final class ObservedPipe<T> implements Pipe<T> {

    private final Pipe<T> pipe;
    private final Consumer<Future<Void>> onWrite;
    private final Supplier<Future<Void>> afterEnd;

    /**
     * Wraps a pipe.
     *
     * @param onWrite called from the source's handler with the future of each write
     * @param afterEnd runs when the transfer is over; the pipe's future waits for it
     */
    ObservedPipe(Pipe<T> pipe, Consumer<Future<Void>> onWrite, Supplier<Future<Void>> afterEnd) {
        this.pipe = pipe;
        this.onWrite = onWrite;
        this.afterEnd = afterEnd;
    }

    @Override
    public Pipe<T> endOnFailure(boolean end) {
        pipe.endOnFailure(end);
        return this;
    }

    @Override
    public Pipe<T> endOnSuccess(boolean end) {
        pipe.endOnSuccess(end);
        return this;
    }

    @Override
    public Pipe<T> endOnComplete(boolean end) {
        pipe.endOnComplete(end);
        return this;
    }

    @Override
    public Future<Void> to(WriteStream<T> destination) {
        return pipe.to(new Destination(Objects.requireNonNull(destination, "destination")))
                .eventually(afterEnd);
    }

    @Override
    public void close() {
        pipe.close();
    }

    private final class Destination implements WriteStream<T> {

        private final WriteStream<T> target;

        Destination(WriteStream<T> target) {
            this.target = target;
        }

        @Override
        public Future<Void> write(T data) {
            Future<Void> written = target.write(data);
            onWrite.accept(written);
            return written;
        }

        @Override
        public Future<Void> end() {
            return target.end();
        }

        @Override
        public boolean writeQueueFull() {
            return target.writeQueueFull();
        }

        @Override
        public WriteStream<T> setWriteQueueMaxSize(int maxSize) {
            target.setWriteQueueMaxSize(maxSize);
            return this;
        }

        @Override
        public WriteStream<T> drainHandler(@Nullable Handler<Void> handler) {
            target.drainHandler(handler);
            return this;
        }

        @Override
        public WriteStream<T> exceptionHandler(@Nullable Handler<Throwable> handler) {
            target.exceptionHandler(handler);
            return this;
        }
    }
}
