package io.walrus.client;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.Verb;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The requests and limits of transactions, with a transport that accepts everything. */
final class TransactionPoolTest implements CommandTransport {

    private final Vertx vertx = Vertx.vertx();
    private final List<Command> sent = new CopyOnWriteArrayList<>();
    private final AtomicLong nanos = new AtomicLong();
    private volatile int pendingUpTo;
    private final TransactionOptions anonymous = new TransactionOptions();
    private final TransactionOptions named = new TransactionOptions().setTransactionalId("id");
    private final TransactionPool pool =
            new TransactionPool(
                    new TransactionRequests(
                            new VerbClient(vertx, this),
                            vertx.getOrCreateContext(),
                            new WalrusClientOptions().setPendingMax(10),
                            nanos::get),
                    1_000);

    @AfterEach
    void closeVertx() {
        await(vertx.close());
    }

    @Test
    void consecutiveAppendsShareARequest() {
        await(append(10));
        assertThat(sent).map(Command::verb).containsExactly(Verb.TXINIT, Verb.TXAPPEND, Verb.TXEND);
    }

    @Test
    void tooManyUnansweredChangesAbortTheTransaction() {
        assertThat(failureOf(append(11))).hasMessageContaining("already pending");
        assertThat(sent)
                .last()
                .isInstanceOfSatisfying(
                        TransactionCommand.End.class, end -> assertThat(end.commits()).isFalse());
        await(append(10));
    }

    @Test
    void transactionsBeyondThePoolWaitForTheirTurn() {
        Promise<Void> body = Promise.promise();
        List<Future<Void>> all =
                IntStream.range(0, 1_000)
                        .mapToObj(n -> pool.run(anonymous, tx -> body.future()))
                        .toList();
        assertThat(failureOf(empty(anonymous))).hasMessageContaining("pendingMax");
        vertx.getOrCreateContext().runOnContext(queued -> body.complete());
        await(Future.all(all));
        assertThat(sent).hasSize(TransactionPool.ANONYMOUS_MAX);
    }

    @Test
    void onlyAnAnonymousIdIsInitializedAgainAfterAnIdleMinute() {
        for (int seconds : new int[] {0, 59, 61}) {
            nanos.set(TimeUnit.SECONDS.toNanos(seconds));
            await(empty(anonymous));
            await(empty(named));
        }
        assertThat(sent)
                .map(Command::verb)
                .containsExactly(Verb.TXINIT, Verb.TXINIT, Verb.TXINIT, Verb.TXEND);
    }

    @Test
    void nestedTransactionWithTheSameIdTimesOut() {
        named.setTimeoutMillis(1);
        assertThat(failureOf(pool.run(named, tx -> empty(named))))
                .hasMessageContaining("do not nest");
    }

    @Test
    void nextTransactionOfAnIdStartsOnlyAfterItsCursorHasMoved() {
        pendingUpTo = 5;
        await(pool.run(named, tx -> tx.commitCursor("t", "c", new Place(1, 1))));
        assertThat(sent).hasSize(3);

        int sentBefore = await(pool.run(named, tx -> Future.succeededFuture(sent.size())));

        assertThat(sentBefore).isEqualTo(6);
    }

    @Test
    void onlyAnIdBeyondTheLimitIsRefused() {
        for (int id = 0; id < 10_000; id++) {
            await(empty(new TransactionOptions().setTransactionalId("id " + id)));
        }

        assertThat(failureOf(empty(named))).hasMessageContaining("at most 10000 transactional ids");
        await(empty(new TransactionOptions().setTransactionalId("id 0")));
        await(empty(anonymous));
    }

    @Test
    void idKeepsItsTimeout() {
        await(empty(named));
        assertThat(failureOf(empty(new TransactionOptions(named.toJson()).setTimeoutMillis(5_000))))
                .hasMessageContaining("60000 ms, got 5000");
    }

    private Future<Void> empty(TransactionOptions options) {
        return pool.run(options, tx -> Future.succeededFuture());
    }

    private Future<Void> append(int count) {
        return pool.run(
                anonymous,
                tx -> {
                    for (int n = 0; n < count; n++) {
                        tx.append("t", Buffer.buffer("x"));
                    }
                    return Future.succeededFuture();
                });
    }

    private static Throwable failureOf(Future<?> future) {
        await(future.otherwiseEmpty());
        return future.cause();
    }

    @Override
    public Future<Reply> send(Command command) {
        sent.add(command);
        return Future.succeededFuture(
                command.verb() == Verb.TXAPPEND
                        ? new Reply.Place(1, 0)
                        : new Reply.Json(
                                JsonObject.of(
                                                "producer",
                                                1,
                                                "epoch",
                                                sent.size(),
                                                "pending",
                                                command.verb() == Verb.TXEND
                                                        && sent.size() <= pendingUpTo)
                                        .encode()));
    }

    @Override
    public Future<Void> close() {
        return Future.succeededFuture();
    }
}
