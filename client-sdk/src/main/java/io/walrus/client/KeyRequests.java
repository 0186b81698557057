package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.walrus.protocol.Command;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.report.ReportJson;
import java.util.function.Function;
import java.util.function.Supplier;

/** Sends the requests of one operation on a key, and retries them through a failover. */
final class KeyRequests {
    final Context context;
    private final Function<Command, Supplier<Future<Reply>>> attempts;

    KeyRequests(Context context, Function<Command, Supplier<Future<Reply>>> attempts) {
        this.context = context;
        this.attempts = attempts;
    }

    Future<Reply> send(Command command) {
        return RetryPolicy.REPEATABLE.retry(context.owner(), attempts.apply(command));
    }

    <T extends Record> Future<T> report(Command command, Class<T> type) {
        return VerbClient.read(
                send(command), command, reply -> ReportJson.read(VerbClient.json(reply), type));
    }

    Future<Long> endOf(String partition) {
        return report(new RecordCommand.Offsets(partition), OffsetRange.class)
                .map(OffsetRange::end);
    }
}
