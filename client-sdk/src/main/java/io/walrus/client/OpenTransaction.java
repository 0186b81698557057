package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.WalrusClientException.Kind;
import io.walrus.client.common.Contexts;
import io.walrus.protocol.Command;
import io.walrus.protocol.Partition;
import io.walrus.protocol.TopicName;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.TransactionalProducer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends the changes of one transaction, and finds out whether it may be committed. Any thread may
 * call. The lock guards the count, the flags and the failure.
 */
final class OpenTransaction implements Transaction {

    private final TransactionRequests requests;
    private final Context eventLoop;
    private final TransactionSession session;
    private final TransactionalProducer producer;
    private final Runnable onFirstChange;
    private final Map<String, TransactionAppends> partitions = new ConcurrentHashMap<>();
    private final Promise<Void> prepared = Promise.promise();
    private int unanswered;
    private boolean hasChanges;
    private boolean hasEnded;
    private @Nullable Throwable failure;
    private @Nullable Throwable timeout;

    /**
     * @param onFirstChange runs on the event loop
     */
    OpenTransaction(
            TransactionRequests requests,
            TransactionSession session,
            TransactionalProducer producer,
            Runnable onFirstChange) {
        this.onFirstChange = onFirstChange;
        this.requests = requests;
        this.eventLoop = requests.eventLoop;
        this.session = session;
        this.producer = producer;
    }

    /** Runs the function. The result succeeds, on the event loop, if all its changes have too. */
    <T> Future<T> prepare(Context caller, Function<Transaction, Future<T>> function) {
        Promise<T> result = Promise.promise();
        result.future().onComplete(done -> end(done.cause()));
        Contexts.post(
                caller,
                () -> {
                    try {
                        Objects.requireNonNull(
                                        function.apply(this),
                                        "the transaction's function returned null instead of a future")
                                .onComplete(result);
                    } catch (Throwable thrown) {
                        result.tryFail(thrown);
                    }
                });
        return prepared.future().map(ready -> result.future().result());
    }

    synchronized boolean hasChanges() {
        return hasChanges;
    }

    /** Stops waiting for the function and its changes, and returns the first failure. */
    Throwable expire(Throwable cause) {
        Throwable first;
        synchronized (this) {
            timeout = cause;
            first = failure == null ? cause : failure;
        }
        end(first);
        return first;
    }

    /** Sends one abort immediately, because the transport is about to close. */
    void abandon(Throwable cause) {
        end(cause);
        if (hasChanges()) {
            requests.send(new TransactionCommand.End(producer, false));
        }
    }

    @Override
    public Future<RecordPlace> append(String topic, Buffer payload) {
        return append(topic, TopicRecord.of(Objects.requireNonNull(payload, "payload")));
    }

    @Override
    public Future<RecordPlace> append(String topic, TopicRecord record) {
        return append(topic, List.of(record)).map(places -> places.get(0));
    }

    @Override
    public Future<List<RecordPlace>> append(String topic, List<TopicRecord> records) {
        Tracing tracing = requests.client.tracing();
        return tracing.isEnabled()
                ? tracing.send(topic, records, traced -> appendUntraced(topic, traced))
                : appendUntraced(topic, records);
    }

    private Future<List<RecordPlace>> appendUntraced(String topic, List<TopicRecord> records) {
        return change(
                records.stream().mapToLong(RecordBatch::bytesOf).sum(),
                () -> requests.client.route(topic, records, this::appendInPartition));
    }

    private Future<Place> appendInPartition(Command.OnTopic plain) {
        TransactionAppends appends =
                partitions.computeIfAbsent(
                        Partition.of(plain.topic()).storedName(),
                        name -> new TransactionAppends(requests, producer, this::retried));
        return Measurements.append(requests.client.clientMetrics(), plain, appends.add(plain));
    }

    @Override
    public Future<Void> commitCursor(String topic, String name, Entry last) {
        return change(
                0,
                () -> {
                    Partition named = Partition.of(topic);
                    if (TopicName.hasPartition(topic) && named.index() != last.partition()) {
                        throw new IllegalArgumentException(
                                "expected an entry of %s, got one of partition %d"
                                        .formatted(topic, last.partition()));
                    }
                    return sendCursor(
                            new Partition(named.topic(), last.partition()).name(),
                            name,
                            new Place(last.segment(), last.nextOffset()));
                });
    }

    @Override
    public Future<Void> commitCursor(String topic, String name, Place next) {
        return change(0, () -> sendCursor(topic, name, next));
    }

    private Future<Void> sendCursor(String topic, String name, Place next) {
        var command =
                new TransactionCommand.CommitCursor(
                        topic, name, next.segment(), next.offset(), producer);
        return retried(requests.client.attempts(command)).mapEmpty();
    }

    @Override
    public Future<Void> acknowledge(TopicGroup group, TakenEntry entry) {
        return acknowledge(group, List.of(entry));
    }

    @Override
    public Future<Void> acknowledge(TopicGroup group, List<TakenEntry> entries) {
        List<TakenEntry> own = List.copyOf(entries);
        // Without any request, the coordinator would have no transaction to commit.
        return own.isEmpty()
                ? Future.succeededFuture()
                : change(0, () -> retried(() -> group.acknowledgeIn(producer, own)));
    }

    private <T> Future<T> retried(Supplier<Future<T>> request) {
        return requests.retried(
                () -> {
                    Throwable cause = failure();
                    return cause == null ? request.get() : Future.failedFuture(new Dropped(cause));
                });
    }

    /** The replies go to the event loop, because the caller may block until the commit. */
    private <T> Future<T> change(long bytes, Supplier<Future<T>> send) {
        boolean isFirst;
        synchronized (this) {
            if (timeout != null) {
                return Future.failedFuture(timeout);
            }
            if (hasEnded) {
                return Future.failedFuture(
                        new IllegalStateException(
                                "the transaction has already ended; make every change before the future of its function completes"));
            }
            if (failure == null && !requests.gate.tryEnter(bytes)) {
                failure =
                        WalrusClientException.notSent(
                                Kind.OVERLOADED,
                                requests.gate
                                        + " are already pending in transactions; wait for some changes to complete before making more",
                                null);
            }
            if (failure != null) {
                return Future.failedFuture(failure);
            }
            isFirst = !hasChanges;
            hasChanges = true;
            unanswered++;
        }
        if (isFirst) {
            Contexts.run(eventLoop, onFirstChange);
        }
        Future<T> sent;
        try {
            sent = Contexts.callFrom(eventLoop, send);
        } catch (RuntimeException invalid) {
            onAnswer(bytes, invalid);
            throw invalid;
        }
        return Contexts.onCaller(
                sent.recover(cause -> Future.failedFuture(session.uncommitted(cause)))
                        .andThen(answer -> onAnswer(bytes, answer.cause())));
    }

    private void onAnswer(long bytes, @Nullable Throwable cause) {
        requests.gate.leave(bytes);
        synchronized (this) {
            unanswered--;
            failure = failure == null ? cause : failure;
        }
        completeIfDecided();
    }

    /** The function's own failure takes precedence over that of a change. */
    private void end(@Nullable Throwable cause) {
        synchronized (this) {
            hasEnded = true;
            if (cause != null && (failure == null || !(cause instanceof Dropped))) {
                failure = cause;
            }
        }
        completeIfDecided();
    }

    /** An abort need not wait for the changes, since it closes their epoch. */
    private void completeIfDecided() {
        Throwable cause;
        synchronized (this) {
            cause = failure;
            if (!hasEnded || (unanswered > 0 && cause == null)) {
                return;
            }
        }
        Contexts.post(
                eventLoop, cause == null ? prepared::tryComplete : () -> prepared.tryFail(cause));
    }

    private synchronized @Nullable Throwable failure() {
        return failure;
    }

    /** Ends the retries of a change whose transaction has failed for another reason. */
    private static final class Dropped extends IllegalStateException {
        private static final long serialVersionUID = 1;

        Dropped(Throwable cause) {
            super("the change was dropped, because its transaction has failed: " + cause, cause);
        }
    }
}
