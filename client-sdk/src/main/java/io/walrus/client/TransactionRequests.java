package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.walrus.client.common.AdmissionGate;
import io.walrus.internal.ContextTimers;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.TransactionalProducer;
import io.walrus.text.JsonText;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Sends the requests of a client's transactions, all of which are safe to repeat. */
final class TransactionRequests implements RetryPolicy.Timer {

    private static final int BATCH_BYTES_MAX = 512 << 10;

    /** More than a TXAPPEND with the longest names needs besides its records. */
    private static final int HEAD_BYTES = 8 << 10;

    /** The next epoch, and whether an earlier outcome has yet to reach one of its participants. */
    record Epoch(TransactionalProducer producer, boolean isPending) {}

    final VerbClient client;
    final Context eventLoop;

    /** Limits the unanswered changes of all transactions. */
    final AdmissionGate gate;

    final int batchBytesMax;
    private final LongSupplier nanoClock;

    /** The failure of the latest attempt, or null if it succeeded. */
    private volatile @Nullable Throwable lastFailure;

    TransactionRequests(
            VerbClient client,
            Context eventLoop,
            WalrusClientOptions options,
            LongSupplier nanoClock) {
        this.client = client;
        this.eventLoop = eventLoop;
        this.nanoClock = nanoClock;
        this.gate = new AdmissionGate(options.getPendingMax(), options.getPendingBytesMax());
        this.batchBytesMax = Math.min(BATCH_BYTES_MAX, options.getFrameBytesMax() - HEAD_BYTES);
    }

    /** Sends a request once. A refusal fails the future. */
    Future<Reply> send(Command command) {
        return client.send(command).map(reply -> Replies.accepted(command, reply));
    }

    <T> Future<T> retried(Supplier<Future<T>> request) {
        return RetryPolicy.REPEATABLE.retry(
                this, () -> request.get().andThen(answer -> lastFailure = answer.cause()));
    }

    /** Returns the likely reason for a delay, unless the client cannot reach any node. */
    String whyDelayed(String likely) {
        Throwable last = lastFailure;
        return last instanceof WalrusClientException known
                        && WalrusClientException.isUnreachable(known)
                ? "the client " + known.protocolMessage()
                : likely;
    }

    /** Omits the instance if the node is too old for it. */
    Future<Epoch> init(String id, int timeoutMillis, long instance) {
        var init = new TransactionCommand.Init(id, timeoutMillis, instance);
        return nextEpoch(init)
                .recover(
                        failure ->
                                instance != 0
                                                && WalrusClientException.hasCode(
                                                        failure, ErrorCode.BAD_REQUEST)
                                        ? init(id, timeoutMillis, 0)
                                        : Future.failedFuture(explained(init, failure)));
    }

    private static Throwable explained(TransactionCommand.Init init, Throwable failure) {
        if (!UnsupportedVerb.isCauseOf(failure)
                || WalrusClientException.hasCode(failure, ErrorCode.UNSUPPORTED)) {
            return failure;
        }
        String advice =
                "this node does not support transactions; upgrade all nodes, and then run 'walrus cluster upgrade'";
        return WalrusClientException.refused(init, new Reply.Err(ErrorCode.UNSUPPORTED, advice));
    }

    Future<Epoch> end(TransactionalProducer producer, boolean commits) {
        return nextEpoch(new TransactionCommand.End(producer, commits));
    }

    /** Like {@link #end}, but repeats the request until all participants have the outcome. */
    Future<Epoch> finish(TransactionalProducer producer, boolean commits) {
        var end = new TransactionCommand.End(producer, commits);
        Supplier<Future<Reply>> attempts = client.attempts(end);
        return retried(
                () -> attempts.get().map(reply -> requireFinished(end, epochIn(end, reply))));
    }

    private static Epoch requireFinished(Command end, Epoch next) {
        if (next.isPending()) {
            throw WalrusClientException.refused(
                    end,
                    new Reply.Err(
                            ErrorCode.NO_LEADER,
                            "the previous transaction is still waiting for one of its participants; try again"));
        }
        return next;
    }

    private Future<Epoch> nextEpoch(TransactionCommand.WithId command) {
        return retried(client.attempts(command)).map(reply -> epochIn(command, reply));
    }

    private static Epoch epochIn(TransactionCommand.WithId command, Reply reply) {
        try {
            var json = JsonText.parseObject(((Reply.Json) reply).text());
            return new Epoch(
                    new TransactionalProducer(
                            command.id(), json.getLong("producer"), json.getInteger("epoch")),
                    json.getBoolean("pending", false));
        } catch (RuntimeException malformed) {
            throw WalrusClientException.sent(
                    WalrusClientException.Kind.MALFORMED,
                    command,
                    "expected a producer and an epoch, got " + reply,
                    malformed);
        }
    }

    @Override
    public long nanoTime() {
        return nanoClock.getAsLong();
    }

    @Override
    public Future<?> pause(long millis) {
        return ContextTimers.delay(eventLoop, millis);
    }
}
