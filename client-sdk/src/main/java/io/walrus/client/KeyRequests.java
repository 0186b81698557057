package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.walrus.protocol.Command;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.internal.PartitionFence;
import io.walrus.report.ReportJson;
import java.util.function.Function;
import java.util.function.Supplier;

/** Sends the requests of operations on a key, and retries them through a failover. */
final class KeyRequests {
    final Context context;
    private final Function<Command, Supplier<Future<Reply>>> attempts;

    private final RecordFallback toOneSegment =
            new RecordFallback(System::nanoTime, Incarnations.RECHECK_NANOS);

    /**
     * Until then, reads use only the verb that earlier releases and applications' own transports
     * know.
     */
    volatile boolean hasNeededSeveralPages;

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

    /**
     * @param topicId 0 for any topic of that name
     * @param routedBy the number of partitions that the node should check, or 0
     */
    Future<Reply> readPage(
            RecordCommand.ReadKey read, long topicId, int routedBy, boolean spansSegments) {
        Function<Command.OnTopic, Future<Reply>> ask =
                command ->
                        send(
                                PartitionFence.on(
                                        topicId == 0
                                                ? command
                                                : new PinnedCommand(topicId, 0, command),
                                        routedBy));
        return spansSegments
                ? toOneSegment.send(
                        () -> ask.apply(new RecordCommand.History(read)), () -> ask.apply(read))
                : ask.apply(read);
    }
}
