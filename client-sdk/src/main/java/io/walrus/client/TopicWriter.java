package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.streams.WriteStream;
import io.walrus.client.common.Contexts;
import io.walrus.internal.ContextTimers;
import io.walrus.protocol.CommandWriter;
import io.walrus.protocol.TopicRecord;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A write stream that appends entries to a topic. Its write queue is measured in bytes, and holds
 * the entries that have been written but not yet acknowledged. Each entry counts as its payload
 * plus 64 bytes.
 *
 * <p>Entries that are written together form a batch, which shares one future and is stored
 * atomically in each partition. Entries are routed by key, and each partition stores them in the
 * order of the writes. After a write has failed, the writer rejects all further writes so that no
 * gap goes unnoticed, and fails those that it has not sent. Later writes that were already in
 * flight may still be stored.
 *
 * <p>Writes may come from any thread. Handlers run and futures complete on the context that created
 * the writer. If the writer's verticle is undeployed or its client is closed, a lingering batch is
 * sent immediately.
 */
public final class TopicWriter implements WriteStream<Buffer> {

    /** What an entry weighs beside its payload, so that empty ones count too. */
    static final int ENTRY_BYTES = 64;

    /**
     * A quarter of the queue is free when the drain handler runs: late enough to share requests,
     * early enough that the server has work meanwhile.
     */
    private static final int FREE_PART = 4;

    private final Vertx vertx;
    private final String topic;
    private final TopicWriterOptions options;
    private final int batchWeightMax;
    private final Object client;
    private final BatchSender sender;
    private final Tracing tracing;
    private final Context context;
    private final Promise<Void> ended;

    // Guarded by this, for the length of a few assignments; no handler is called under it.
    private Handler<Throwable> exceptionHandler;
    private Handler<Void> drainHandler;
    private int queueBytesMax;
    private long queueBytes;

    /** What waits for more to share its request; null if nothing does. */
    private WriterBatch gathering;

    /** What closing would wait for; null if nothing. */
    private @Nullable Awaited awaited;

    /** The queue was full, and the drain handler has not run since. */
    private boolean owesDrain;

    private boolean ending;
    private Throwable failure;

    TopicWriter(Vertx vertx, VerbClient client, String topic, TopicWriterOptions options) {

        this.topic = topic;
        this.options = options;
        this.batchWeightMax = client.frameBytesMax() - CommandWriter.SMALL_BODY_BYTES_MAX;
        this.client = client.identity();
        this.tracing = client.tracing();
        this.sender = new BatchSender(client, topic);
        this.queueBytesMax = options.getQueueBytesMax();
        this.context = Contexts.ofCaller(vertx);
        this.vertx = context.owner();
        this.ended = Contexts.promise(context);
    }

    /**
     * Appends one entry. The write is accepted even if the queue is full. Do not modify the buffer
     * until the future completes.
     *
     * @return a future that completes when the entry is acknowledged
     */
    @Override
    public Future<Void> write(Buffer payload) {
        return writeRecord(TopicRecord.of(Objects.requireNonNull(payload, "payload")));
    }

    /** Returns a view of this writer that accepts records, such as the destination of a pipe. */
    public WriteStream<TopicRecord> records() {
        return new Records();
    }

    /**
     * Appends one record, in order with the plain entries of this writer. See {@link #write} and
     * {@link WalrusClient#appendRecord}.
     */
    public Future<Void> writeRecord(TopicRecord record) {
        // Each write is traced here, because a batch mixes the entries of several traces.
        return tracing.isEnabled()
                ? tracing.send(topic, List.of(record), traced -> enqueue(traced.get(0)))
                : enqueue(record);
    }

    private Future<Void> enqueue(TopicRecord record) {
        long bytes = RecordBatch.bytesOf(record);
        WriterBatch begun = null;
        Future<Void> acknowledged;
        // Sent under the lock, so that no two threads overtake each other between counting and
        // sending.
        synchronized (this) {
            if (failure != null) {
                return Future.failedFuture(failure);
            }
            if (ending) {
                return Future.failedFuture(
                        new IllegalStateException("the writer to " + topic + " has been ended"));
            }
            if (gathering != null && !gathering.hasRoomFor(bytes)) {
                sendGathered();
            }
            if (gathering == null) {
                gathering = new WriterBatch(context, options, batchWeightMax);
                begun = gathering;
            }
            acknowledged = gathering.future();
            count(record, bytes);
            if (gathering.isFull() || options.getLingerMillis() > 0 && writeQueueFull()) {
                sendGathered();
                begun = null;
            }
        }
        if (begun != null) {
            sendSoon(begun);
        }
        return acknowledged;
    }

    private void count(TopicRecord record, long bytes) {
        long weight = bytes + ENTRY_BYTES;
        gathering.add(record, bytes, weight);
        queueBytes += weight;
        owesDrain |= queueBytes >= queueBytesMax;
    }

    private void sendSoon(WriterBatch begun) {
        awaitAtClose(begun);
        if (options.getLingerMillis() == 0) {
            Contexts.post(context, () -> sendIfGathering(begun));
            return;
        }
        long timer =
                ContextTimers.after(
                        context, options.getLingerMillis(), () -> sendIfGathering(begun));
        begun.future().onComplete(settled -> vertx.cancelTimer(timer));
    }

    /** Makes closing send this batch, and wait for it. */
    private void awaitAtClose(WriterBatch batch) {
        Awaited joined;
        boolean isFirst;
        synchronized (this) {
            isFirst = awaited == null;
            joined = isFirst ? new Awaited() : awaited;
            awaited = joined;
            joined.batches++;
        }
        if (isFirst) {
            joined.hook.register();
        }
        batch.future().onComplete(settled -> joined.remove());
    }

    /** The unanswered batches of a busy writer share one hook. The writer's lock guards it. */
    private final class Awaited {
        private final Promise<Void> answered = Promise.promise();
        private final StreamHook hook =
                StreamHook.of(context, client, "writer to " + topic, this::stop);
        private int batches;

        /** A later batch gets a hook of its own, so that it cannot prolong this wait. */
        private Future<?> stop() {
            synchronized (TopicWriter.this) {
                detach();
                flush();
            }
            return answered.future();
        }

        private void remove() {
            synchronized (TopicWriter.this) {
                if (--batches > 0) {
                    return;
                }
                detach();
            }
            hook.cancel();
            answered.complete();
        }

        private void detach() {
            if (awaited == this) {
                awaited = null;
            }
        }
    }

    private synchronized void sendIfGathering(WriterBatch batch) {
        if (gathering == batch) {
            sendGathered();
        }
    }

    private void sendGathered() {
        WriterBatch batch = gathering;
        gathering = null;
        sender.send(batch.entries()).onComplete(done -> settle(batch, done.cause()));
    }

    /** Sends the current batch now, instead of letting it linger. */
    public synchronized void flush() {
        if (gathering != null) {
            sendGathered();
        }
    }

    /**
     * Sends the current batch and rejects further writes.
     *
     * @return a future that completes when every write is acknowledged, or fails with the first
     *     failure of a write
     */
    @Override
    public Future<Void> end() {
        synchronized (this) {
            ending = true;
            flush();
        }
        completeIfDone();
        return ended.future();
    }

    /** Sets the number of unacknowledged bytes at which the queue is full. The default is 1 MiB. */
    @Override
    public synchronized TopicWriter setWriteQueueMaxSize(int maxSizeBytes) {
        if (maxSizeBytes < 1) {
            throw new IllegalArgumentException(
                    "the write queue size must be at least 1 byte, got " + maxSizeBytes);
        }
        queueBytesMax = maxSizeBytes;
        owesDrain |= writeQueueFull();
        drainIfLow();
        return this;
    }

    @Override
    public synchronized boolean writeQueueFull() {
        return queueBytes >= queueBytesMax;
    }

    /**
     * Sets the handler that is called when the queue has been full and a quarter of it is free
     * again. Because the queue may already have drained, a new handler is also called once as soon
     * as a quarter of the queue is free.
     */
    @Override
    public TopicWriter drainHandler(Handler<Void> handler) {
        synchronized (this) {
            drainHandler = handler;
            owesDrain = true;
        }
        drainIfLow();
        return this;
    }

    /** Sets the handler for the first failure of a write. */
    @Override
    public synchronized TopicWriter exceptionHandler(Handler<Throwable> handler) {
        exceptionHandler = handler;
        return this;
    }

    /** An answer may come while the batch is being sent: no handler runs under the lock. */
    private void settle(WriterBatch batch, Throwable cause) {
        if (Contexts.isCurrent(context) && !Thread.holdsLock(this)) {
            settleHere(batch, cause);
        } else {
            Contexts.post(context, () -> settleHere(batch, cause));
        }
    }

    private void settleHere(WriterBatch batch, Throwable cause) {
        Handler<Throwable> toTell = null;
        WriterBatch unsent = null;
        synchronized (this) {
            queueBytes -= batch.weight();
            if (cause != null && failure == null) {
                failure = cause;
                toTell = exceptionHandler;
                unsent = gathering;
                gathering = null;
            }
        }
        batch.settle(cause);
        if (unsent != null) {
            // It would be stored after a gap that is already known.
            settleHere(unsent, cause);
        }
        call(toTell, cause);
        drainIfLow();
        completeIfDone();
    }

    private void drainIfLow() {
        Handler<Void> drained;
        synchronized (this) {
            if (!owesDrain
                    || drainHandler == null
                    || queueBytes > queueBytesMax - queueBytesMax / FREE_PART) {
                return;
            }
            owesDrain = false;
            drained = drainHandler;
        }
        call(drained, null);
    }

    private void completeIfDone() {
        Throwable first;
        synchronized (this) {
            if (!ending || queueBytes > 0) {
                return;
            }
            first = failure;
        }
        context.runOnContext(
                turn -> {
                    if (first == null) {
                        ended.tryComplete();
                    } else {
                        ended.tryFail(first);
                    }
                });
    }

    private <T> void call(Handler<T> handler, T value) {
        if (handler != null) {
            context.runOnContext(turn -> handler.handle(value));
        }
    }

    private final class Records implements WriteStream<TopicRecord> {

        @Override
        public Future<Void> write(TopicRecord record) {
            return writeRecord(record);
        }

        @Override
        public Future<Void> end() {
            return TopicWriter.this.end();
        }

        @Override
        public boolean writeQueueFull() {
            return TopicWriter.this.writeQueueFull();
        }

        @Override
        public Records setWriteQueueMaxSize(int maxSizeBytes) {
            TopicWriter.this.setWriteQueueMaxSize(maxSizeBytes);
            return this;
        }

        @Override
        public Records drainHandler(Handler<Void> handler) {
            TopicWriter.this.drainHandler(handler);
            return this;
        }

        @Override
        public Records exceptionHandler(Handler<Throwable> handler) {
            TopicWriter.this.exceptionHandler(handler);
            return this;
        }
    }
}
