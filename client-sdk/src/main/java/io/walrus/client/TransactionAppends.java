package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.common.Contexts;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.TransactionalProducer;
import io.walrus.protocol.Verb;
import io.walrus.protocol.internal.Fields;
import io.walrus.protocol.internal.PartitionFence;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The appends of one transaction to one partition. One request is in flight at a time, which keeps
 * retries in order, and the appends that arrive meanwhile share the next one. Any thread may add;
 * the state is confined to the client's event loop.
 */
final class TransactionAppends {

    private record Append(
            String name, int routedBy, List<Buffer> records, long bytes, Promise<Place> stored) {}

    private final TransactionRequests requests;
    private final TransactionalProducer producer;
    private final Function<Supplier<Future<Reply>>, Future<Reply>> retries;
    private final Deque<Append> waiting = new ArrayDeque<>();
    private boolean isSending;
    private int sequence;

    /** Whether an attempt of the request in flight may have been stored. */
    private boolean isInDoubt;

    /** After a failure, the next sequence number is unknown. */
    private @Nullable Throwable broken;

    TransactionAppends(
            TransactionRequests requests,
            TransactionalProducer producer,
            Function<Supplier<Future<Reply>>, Future<Reply>> retries) {
        this.requests = requests;
        this.producer = producer;
        this.retries = retries;
    }

    /** Takes an APPENDB or an APPENDR, and returns the place of its first entry. */
    Future<Place> add(Command.OnTopic plain) {
        List<Buffer> records =
                plain.unpinned() instanceof RecordCommand.Append
                        ? plain.entries()
                        : plain.entries().stream()
                                .map(TopicRecord::of)
                                .map(RecordFormat::encode)
                                .toList();
        long bytes =
                records.stream().mapToLong(record -> Integer.BYTES + (long) record.length()).sum();
        var append =
                new Append(
                        plain.topic(),
                        PartitionFence.of(Fields.of(plain)),
                        records,
                        bytes,
                        Promise.promise());
        Contexts.post(
                requests.eventLoop,
                () -> {
                    waiting.add(append);
                    sendSoon();
                });
        return append.stored().future();
    }

    /** Waits for one turn, so that consecutive calls share even the first request. */
    private void sendSoon() {
        if (!isSending && !waiting.isEmpty()) {
            isSending = true;
            Contexts.post(requests.eventLoop, this::sendBatch);
        }
    }

    private void sendBatch() {
        var batch = new ArrayList<Append>();
        Append head = waiting.element();
        long bytes = 0;
        do {
            bytes += waiting.element().bytes();
            batch.add(waiting.remove());
        } while (!waiting.isEmpty()
                && waiting.element().name().equals(head.name())
                && waiting.element().routedBy() == head.routedBy()
                && bytes + waiting.element().bytes() <= requests.batchBytesMax);
        Future.succeededFuture(batch.stream().flatMap(one -> one.records().stream()).toList())
                .compose(
                        records ->
                                broken == null ? send(head, records) : Future.failedFuture(broken))
                .onComplete(first -> onStored(batch, first), failure -> onFailure(batch, failure))
                .onComplete(
                        answered -> {
                            isSending = false;
                            sendSoon();
                        });
    }

    private Future<Reply.Place> send(Append head, List<Buffer> records) {
        Command command =
                PartitionFence.on(
                        new TransactionCommand.AppendRecords(
                                head.name(), 0, producer, true, sequence, records),
                        head.routedBy());
        isInDoubt = false;
        Supplier<Future<Reply>> attempts = requests.client.attempts(command);
        return retries.apply(
                        () ->
                                attempts.get()
                                        .onFailure(
                                                failure ->
                                                        isInDoubt |=
                                                                WalrusClientException
                                                                        .mayHaveHappened(failure)))
                .map(
                        reply -> {
                            if (reply instanceof Reply.Place place) {
                                return place;
                            }
                            throw AppendFailures.of(command, Future.succeededFuture(reply));
                        });
    }

    private void onStored(List<Append> batch, Reply.Place first) {
        long offset = first.offset();
        for (Append append : batch) {
            append.stored().complete(new Place(first.segment(), offset));
            offset += append.records().size();
            sequence += append.records().size();
        }
    }

    /**
     * The router resends what was refused for its number of partitions, which must not create a
     * duplicate.
     */
    private void onFailure(List<Append> batch, Throwable failure) {
        if (!PartitionCounts.isPartitioned(failure)) {
            broken = failure;
        } else if (isInDoubt) {
            broken =
                    WalrusClientException.refused(
                            Verb.Effect.REPEATABLE,
                            new Reply.Err(
                                    ErrorCode.ABORTED,
                                    "an append had an unknown outcome before the client learned of the partitions of %s; run the transaction again"
                                            .formatted(batch.get(0).name())));
        }
        Throwable cause = broken == null ? failure : broken;
        batch.forEach(append -> append.stored().fail(cause));
    }
}
