package io.walrus.client;

import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.internal.KeyPage;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.Reply;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reports requests to {@link ClientMetrics}. Without metrics, it adds no listener to a future. */
final class Measurements {

    private Measurements() {}

    /** Times a request from now until its reply, and counts the entries in the reply. */
    static Future<Reply> request(
            ClientMetrics metrics, Command command, boolean isLongPoll, Future<Reply> reply) {
        if (metrics.equals(ClientMetrics.NONE)) {
            return reply;
        }
        long startNanos = System.nanoTime();
        return reply.onComplete(
                result -> {
                    metrics.requestCompleted(
                            command.verb(),
                            isLongPoll,
                            System.nanoTime() - startNanos,
                            errorOf(result));
                    List<Buffer> entries = entriesOf(command.unpinned(), result.result());
                    if (!entries.isEmpty()) {
                        metrics.entriesReceived(entries.size(), bytesOf(entries));
                    }
                });
    }

    /** Counts the entries of an append once they are stored, however many attempts that takes. */
    static <T> Future<T> append(ClientMetrics metrics, Command.OnTopic append, Future<T> stored) {
        if (metrics.equals(ClientMetrics.NONE)) {
            return stored;
        }
        List<Buffer> entries = append.entries();
        long bytes = bytesOf(entries);
        return stored.onSuccess(place -> metrics.entriesAppended(entries.size(), bytes));
    }

    /** Returns a name for a failure that does not depend on its message. */
    static String errorOf(Throwable failure) {
        return failure instanceof WalrusClientException known
                ? known.errorCode().map(Enum::name).orElse(known.kind().name())
                : failure.getClass().getName();
    }

    private static @Nullable String errorOf(AsyncResult<Reply> result) {
        if (result.failed()) {
            return errorOf(result.cause());
        }
        return result.result() instanceof Reply.Err err ? err.code().name() : null;
    }

    static List<Buffer> entriesOf(Command command, @Nullable Reply reply) {
        if (reply instanceof Reply.Batch batch) {
            // The reply to READKEY starts with a header.
            return KeyPage.isReplyTo(command) ? PlacedRead.recordsIn(batch) : batch.entries();
        }
        if (reply instanceof Reply.OkPayload one) {
            return List.of(one.payload());
        }
        if (reply instanceof Reply.Fetched one) {
            return List.of(one.payload());
        }
        if (!(reply instanceof Reply.Entries some) || some.entries().isEmpty()) {
            return List.of();
        }
        if (command instanceof Command.GetCounted || command instanceof GroupCommand.TakeAny) {
            // The first element is the number of missed entries, or their origin.
            return some.entries().subList(1, some.entries().size());
        }
        // Other requests use this form of reply for receipts.
        return command instanceof Command.GetBatch
                        || command instanceof GroupCommand.Take
                        || command instanceof GroupCommand.TakeRecords
                ? some.entries()
                : List.of();
    }

    static long bytesOf(List<Buffer> entries) {
        long bytes = 0;
        for (Buffer entry : entries) {
            bytes += entry.length();
        }
        return bytes;
    }
}
