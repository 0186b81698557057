package io.walrus.client;

import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.common.ReplyContents;
import io.walrus.protocol.Command;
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
                    List<Buffer> entries =
                            ReplyContents.entriesOf(command.unpinned(), result.result());
                    if (!entries.isEmpty()) {
                        metrics.entriesReceived(entries.size(), ReplyContents.bytesOf(entries));
                    }
                });
    }

    /** Counts the entries of an append once they are stored, however many attempts that takes. */
    static <T> Future<T> append(ClientMetrics metrics, Command.OnTopic append, Future<T> stored) {
        if (metrics.equals(ClientMetrics.NONE)) {
            return stored;
        }
        List<Buffer> entries = append.entries();
        long bytes = ReplyContents.bytesOf(entries);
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
}
