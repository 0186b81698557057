package io.walrus.node.adapter.verb;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.wire.Advice;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.cursor.CursorSkip;
import io.walrus.node.operation.cursor.SharedCursor;
import io.walrus.node.operation.cursor.SharedCursors;
import io.walrus.node.routing.Call;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.read.ColdReadException;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Takes entries from a shared cursor, reads the next one without taking it, or moves the cursor;
 * all on the owner of the cursor.
 */
public final class SharedCursorHandlers implements VerbTable.Feature {

    private final SharedCursors cursors;
    private final CursorSkip skips;

    public SharedCursorHandlers(SharedCursors cursors, CursorSkip skips) {
        this.cursors = cursors;
        this.skips = skips;
    }

    @Override
    public void register(VerbTable verbs) {
        verbs.readsOne(Command.Get.class, this::get);
        verbs.readsOne(Command.Peek.class, this::peek);
        verbs.reads(
                Command.GetBatch.class,
                this::getBatch,
                Command.GetBatch::maxBytes,
                (it, bytes) -> new Command.GetBatch(it.topic(), it.maxEntries(), bytes));
        verbs.reads(
                Command.GetCounted.class,
                this::getCounted,
                Command.GetCounted::maxBytes,
                (it, bytes) -> new Command.GetCounted(it.topic(), it.maxEntries(), bytes));
        verbs.reads(
                RecordCommand.Get.class,
                this::getRecords,
                RecordCommand.Get::maxBytes,
                (it, bytes) -> new RecordCommand.Get(it.topic(), it.maxEntries(), bytes));
        verbs.onLeader(Command.Skip.class, ReplyCodecs.PLACE, this::skip);
        verbs.onLeader(
                RecordCommand.SharedCursor.class,
                ReplyCodecs.PLACE,
                (topic, it) -> cursors.position(StoredTopic.of(topic)));
    }

    void get(TopicMetadata topic, Command.Get get, Call<Reply> call) {
        ask(
                topic,
                call,
                SharedCursor.Read.one(new RequestReader(topic, call, SharedCursorHandlers::first)));
    }

    void peek(TopicMetadata topic, Command.Peek peek, Call<Reply> call) {
        ask(
                topic,
                call,
                SharedCursor.Read.peek(
                        new RequestReader(topic, call, SharedCursorHandlers::first)));
    }

    void getBatch(TopicMetadata topic, Command.GetBatch batch, Call<Reply> call) {
        var reader = new RequestReader(topic, call, Reply.Entries::new);
        ask(topic, call, SharedCursor.Read.many(batch.maxEntries(), batch.maxBytes(), reader));
    }

    void getCounted(TopicMetadata topic, Command.GetCounted get, Call<Reply> call) {
        var reader = new CountingReader(topic, call);
        ask(topic, call, SharedCursor.Read.many(get.maxEntries(), get.maxBytes(), reader));
    }

    void getRecords(TopicMetadata topic, RecordCommand.Get get, Call<Reply> call) {
        var reader = new RecordReader(topic, call);
        ask(topic, call, SharedCursor.Read.records(get.maxEntries(), get.maxBytes(), reader));
    }

    private CompletionStage<CursorPosition> skip(TopicMetadata topic, Command.Skip skip) {
        StoredTopic stored = StoredTopic.of(topic);
        Optional<CursorPosition> to =
                skip.isToNextHeld()
                        ? Optional.empty()
                        : Optional.of(new CursorPosition(skip.segment(), skip.offset()));
        return cursors.of(stored).move(() -> skips.run(stored, to));
    }

    private static Reply first(List<Buffer> entries) {
        return new Reply.OkPayload(entries.get(0));
    }

    private void ask(TopicMetadata topic, Call<Reply> call, SharedCursor.Read ask) {
        call.toLeader(
                topic,
                () -> {
                    cursors.hurryRecovery(topic);
                    cursors.of(StoredTopic.of(topic)).read(ask);
                });
    }

    /** Replies with the records and the place after them. */
    private final class RecordReader extends RequestReader {
        private CursorPosition next = new CursorPosition(1, 0);

        RecordReader(TopicMetadata topic, Call<Reply> call) {
            super(topic, call, Reply.Entries::new);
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

        CountingReader(TopicMetadata topic, Call<Reply> call) {
            super(topic, call, Reply.Entries::new);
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
        private final Call<Reply> call;
        private final Function<List<Buffer>, Reply> wording;

        RequestReader(
                TopicMetadata topic, Call<Reply> call, Function<List<Buffer>, Reply> wording) {
            this.topic = topic;
            this.call = call;
            this.wording = wording;
        }

        @Override
        public void done(List<Buffer> entries, Throwable failure) {
            if (ColdReadException.isCauseOf(failure)) {
                call.refuse(failure);
            } else if (failure != null) {
                call.refuse(withWayOut(Refusals.of(failure)));
            } else {
                call.complete(entries.isEmpty() ? Reply.empty() : answer(entries));
            }
        }

        Reply answer(List<Buffer> entries) {
            return wording.apply(entries);
        }

        /**
         * Names the command that helps: a lost segment blocks every further GET until the cursor is
         * moved.
         */
        private Reply.Err withWayOut(Reply.Err err) {
            return err.code() == ErrorCode.GONE
                    ? new Reply.Err(
                            err.code(),
                            ("%s; " + Advice.SKIP_ENTRY.text() + " the shared cursor past it")
                                    .formatted(
                                            err.message(),
                                            topic.partitions() > 1
                                                    ? Partition.of(topic.name()).name()
                                                    : topic.name()))
                    : err;
        }

        @Override
        public boolean isConnected() {
            return !call.request().isAbandoned();
        }

        /**
         * A forwarded request waits on the node that forwarded it, where it blocks no other
         * replies.
         */
        @Override
        public boolean mayWait() {
            return !call.isForwarded() && call.hasTime();
        }
    }
}
