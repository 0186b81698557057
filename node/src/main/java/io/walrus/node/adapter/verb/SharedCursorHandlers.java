package io.walrus.node.adapter.verb;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.cursor.CursorSkip;
import io.walrus.node.operation.cursor.SharedCursor;
import io.walrus.node.operation.cursor.SharedCursors;
import io.walrus.node.routing.RequestForwarder;
import io.walrus.node.routing.RoutedRequest;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Takes entries from a shared cursor, reads the next one without taking it, or moves the cursor;
 * all on the owner of the cursor.
 */
final class SharedCursorHandlers {

    private final RequestForwarder forwarder;
    private final SharedCursors cursors;
    private final CursorSkip skips;

    SharedCursorHandlers(RequestForwarder forwarder, SharedCursors cursors, CursorSkip skips) {
        this.forwarder = forwarder;
        this.cursors = cursors;
        this.skips = skips;
    }

    void get(TopicMetadata topic, Command.Get get, RoutedRequest request) {
        ask(
                topic,
                request,
                SharedCursor.Read.one(
                        new RequestReader(topic, request, SharedCursorHandlers::first)));
    }

    void peek(TopicMetadata topic, Command.Peek peek, RoutedRequest request) {
        ask(
                topic,
                request,
                SharedCursor.Read.peek(
                        new RequestReader(topic, request, SharedCursorHandlers::first)));
    }

    void getBatch(TopicMetadata topic, Command.GetBatch batch, RoutedRequest request) {
        var reader = new RequestReader(topic, request, Reply.Entries::new);
        ask(topic, request, SharedCursor.Read.many(batch.maxEntries(), batch.maxBytes(), reader));
    }

    void getCounted(TopicMetadata topic, Command.GetCounted get, RoutedRequest request) {
        var reader = new CountingReader(topic, request);
        ask(topic, request, SharedCursor.Read.many(get.maxEntries(), get.maxBytes(), reader));
    }

    void getRecords(TopicMetadata topic, RecordCommand.Get get, RoutedRequest request) {
        var reader = new RecordReader(topic, request);
        ask(topic, request, SharedCursor.Read.records(get.maxEntries(), get.maxBytes(), reader));
    }

    void position(TopicMetadata topic, RecordCommand.SharedCursor shared, RoutedRequest request) {
        forwarder.toLeader(
                request,
                topic,
                () ->
                        forwarder.answer(
                                request,
                                cursors.position(StoredTopic.of(topic)),
                                place -> new Reply.Place(place.segment(), place.offset())));
    }

    void skip(TopicMetadata topic, Command.Skip skip, RoutedRequest request) {
        StoredTopic stored = StoredTopic.of(topic);
        forwarder.toLeader(
                request,
                topic,
                () ->
                        cursors.of(stored)
                                .move(() -> skips.run(stored, skip))
                                .whenComplete(
                                        (reply, failure) ->
                                                forwarder.answer(
                                                        request,
                                                        failure == null
                                                                ? reply
                                                                : Refusals.of(failure))));
    }

    private static Reply first(List<Buffer> entries) {
        return new Reply.OkPayload(entries.get(0));
    }

    private void ask(TopicMetadata topic, RoutedRequest request, SharedCursor.Read ask) {
        forwarder.toLeader(
                request,
                topic,
                () -> {
                    cursors.hurryRecovery(topic);
                    cursors.of(StoredTopic.of(topic)).read(ask);
                });
    }

    /** Replies with the records and the place after them. */
    private final class RecordReader extends RequestReader {
        private CursorPosition next = new CursorPosition(1, 0);

        RecordReader(TopicMetadata topic, RoutedRequest request) {
            super(topic, request, Reply.Entries::new);
        }

        @Override
        public void endsAt(CursorPosition place) {
            next = place;
        }

        @Override
        Reply answer(List<Buffer> entries) {
            return new Reply.Batch(next.segment(), next.offset(), entries);
        }
    }

    /** Says in front of the entries how many were missed before them. */
    private final class CountingReader extends RequestReader {
        private long missed;

        CountingReader(TopicMetadata topic, RoutedRequest request) {
            super(topic, request, Reply.Entries::new);
        }

        @Override
        public void missed(long count) {
            missed = count;
        }

        @Override
        Reply answer(List<Buffer> entries) {
            var all = new ArrayList<Buffer>(entries.size() + 1);
            all.add(Buffer.buffer(Long.BYTES).appendLong(missed));
            all.addAll(entries);
            return super.answer(all);
        }
    }

    /** The reader of a shared cursor on behalf of a request. */
    private class RequestReader implements SharedCursor.Reader {
        private final TopicMetadata topic;
        private final RoutedRequest request;
        private final Function<List<Buffer>, Reply> wording;

        RequestReader(
                TopicMetadata topic, RoutedRequest request, Function<List<Buffer>, Reply> wording) {
            this.topic = topic;
            this.request = request;
            this.wording = wording;
        }

        @Override
        public void done(List<Buffer> entries, Throwable failure) {
            if (failure != null) {
                forwarder.answer(request, withWayOut(Refusals.of(failure)));
            } else {
                forwarder.answer(request, entries.isEmpty() ? Reply.empty() : answer(entries));
            }
        }

        Reply answer(List<Buffer> entries) {
            return wording.apply(entries);
        }

        /**
         * Names the command that helps: a lost segment blocks every further GET until the cursor is
         * moved.
         */
        private Reply withWayOut(Reply.Err err) {
            return err.code() == ErrorCode.GONE
                    ? new Reply.Err(
                            err.code(),
                            "%s; SKIP %s 0 0 moves the shared cursor past it"
                                    .formatted(
                                            err.message(),
                                            topic.partitions() > 1
                                                    ? Partition.of(topic.name()).name()
                                                    : topic.name()))
                    : err;
        }

        @Override
        public boolean isConnected() {
            return !request.isAbandoned();
        }

        /**
         * A forwarded request waits on the node that forwarded it, where it blocks no other
         * replies.
         */
        @Override
        public boolean mayWait() {
            return !request.isForwarded() && forwarder.hasTime(request);
        }
    }
}
