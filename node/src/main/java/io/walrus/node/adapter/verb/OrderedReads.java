package io.walrus.node.adapter.verb;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.segment.Reason;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;

/**
 * Reads of one shared cursor that a client sent together. Each is sent only when the one before it
 * has its reply, so that a request that waited for the next owner is not overtaken. Successive GETs
 * are sent as one request.
 *
 * <p>Used by one thread at a time: the thread that brings a reply sends the next request.
 */
final class OrderedReads {

    /** Limits the memory for the entries of one client. */
    private static final int BYTES_MAX = 4 << 20;

    private record Ask(int index, Command.OnTopic command) {
        boolean isGet() {
            return command instanceof Command.Get;
        }
    }

    private final BiConsumer<Command.OnTopic, Consumer<Reply>> cursor;
    private final ObjIntConsumer<Reply> answers;
    private final Deque<Ask> asks = new ArrayDeque<>();

    /**
     * @param cursor answers one request, once, on any thread
     * @param answers told the reply to each request, with its index
     */
    OrderedReads(
            BiConsumer<Command.OnTopic, Consumer<Reply>> cursor, ObjIntConsumer<Reply> answers) {
        this.cursor = cursor;
        this.answers = answers;
    }

    void add(int index, Command.OnTopic command) {
        asks.add(new Ask(index, command));
    }

    /** Begins, or goes on, with what is in front. */
    void proceed() {
        if (asks.isEmpty()) {
            return;
        }
        Command.OnTopic first = asks.element().command();
        int gets = asks.size() == 1 ? 1 : (int) asks.stream().takeWhile(Ask::isGet).count();
        if (gets > 1) {
            cursor.accept(
                    new Command.GetBatch(first.topic(), gets, BYTES_MAX),
                    reply -> settleGets(gets, reply));
        } else {
            cursor.accept(first, reply -> settle(1, reply));
        }
    }

    /** If there are fewer entries than GETs, the others are sent again, since there may be more. */
    private void settleGets(int count, Reply reply) {
        if (reply instanceof Reply.Entries taken) {
            for (Buffer entry : taken.entries()) {
                answerFirst(new Reply.OkPayload(entry));
            }
            proceed();
        } else {
            settle(count, reply);
        }
    }

    private void settle(int count, Reply reply) {
        for (int i = 0; i < count; i++) {
            answerFirst(reply);
        }
        if (reply instanceof Reply.Err err) {
            refuseRest(err);
        } else {
            proceed();
        }
    }

    /** Refuses the rest, which would otherwise each wait for the same time-out in turn. */
    private void refuseRest(Reply.Err err) {
        Reply refusal =
                err.code().mayHaveHappened()
                        ? Reason.PEER_UNAVAILABLE
                                .refusal(
                                        "an earlier request on this connection was not answered, so this one took no entries; try again")
                                .reply()
                        : err;
        while (!asks.isEmpty()) {
            answerFirst(refusal);
        }
    }

    private void answerFirst(Reply reply) {
        answers.accept(reply, asks.remove().index());
    }
}
