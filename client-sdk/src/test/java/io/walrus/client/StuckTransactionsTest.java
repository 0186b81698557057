package io.walrus.client;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import io.walrus.client.common.Contexts;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.Verb;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Transactions that stall in each phase, with timers that the test fires. */
final class StuckTransactionsTest implements CommandTransport {

    private final Vertx vertx = Vertx.vertx();
    private final Context eventLoop = vertx.getOrCreateContext();
    private final List<Command> sent = new CopyOnWriteArrayList<>();
    private final List<Command> resent = new CopyOnWriteArrayList<>();
    private final List<Runnable> timers = new CopyOnWriteArrayList<>();
    private final TransactionOptions anonymous = new TransactionOptions();
    private final TransactionOptions named = new TransactionOptions().setTransactionalId("id");
    private final TransactionPool pool =
            new TransactionPool(
                    new TransactionRequests(
                            new VerbClient(vertx, this),
                            eventLoop,
                            new WalrusClientOptions(),
                            () -> 0),
                    1_000,
                    (millis, task) -> {
                        timers.add(task);
                        return () -> timers.remove(task);
                    });
    private final Promise<Reply> lateReply = Promise.promise();
    private volatile @Nullable Verb stalled;
    private volatile boolean isPending;

    @AfterEach
    void closeVertx() {
        await(vertx.close());
    }

    @Test
    void anonymousTransactionAvoidsTheIdOfAPendingCommit() {
        isPending = true;
        await(run(anonymous, this::change));
        isPending = false;
        await(run(anonymous, this::change));
        await(run(anonymous, this::change));

        List<String> ids = ends().stream().map(TransactionCommand.End::id).toList();
        assertThat(ids.get(1)).isNotEqualTo(ids.get(0)).isEqualTo(ids.get(2));
        assertThat(timers).isEmpty();
    }

    @Test
    void pendingCommitsAreLimitedAndTheirIdsAreReused() {
        isPending = true;
        for (int n = 0; n < TransactionPool.UNSETTLED_MAX; n++) {
            await(pool.run(anonymous, this::change));
        }
        Future<Void> refused = run(anonymous, this::change);
        fireTimers();
        assertThat(refused.cause()).hasMessageContaining("256 earlier transactions");

        isPending = false;
        Future<Void> next = run(anonymous, this::change);
        // This is its own timeout, which comes before the pauses of the pool.
        timers.remove(0);
        fireTimers();
        await(next);
        assertThat(sent)
                .filteredOn(TransactionCommand.Init.class::isInstance)
                .hasSize(TransactionPool.UNSETTLED_MAX);
    }

    @Test
    void retryStaysOutOfTheWayOfOtherRequests() {
        stalled = Verb.TXCURSOR;
        lateReply.complete(new Reply.Err(ErrorCode.NO_LEADER, "down"));
        Future<Void> retried = run(anonymous, this::change);
        stalled = null;
        await(retried);
        assertThat(resent).map(Command::verb).containsOnly(Verb.TXCURSOR);
    }

    @Test
    void hungFunctionIsAbortedAndFreesItsId() {
        Promise<Transaction> begun = Promise.promise();
        Promise<Void> body = Promise.promise();
        Future<Void> hung =
                run(
                        named,
                        tx -> {
                            begun.complete(tx);
                            return change(tx).compose(done -> body.future());
                        });
        fireTimers();

        assertFailed(hung, "ABORTED", false);
        assertFailed(change(begun.future().result()), "ABORTED", false);
        await(run(named, this::change));
        body.complete();
        runQueuedTasks();
        assertThat(ends()).map(TransactionCommand.End::commits).containsExactly(false, true);
    }

    @Test
    void timeoutJustAfterTheFunctionPreventsTheCommit() {
        Promise<Void> body = Promise.promise();
        Future<Void> late = run(named, tx -> change(tx).compose(done -> body.future()));
        Contexts.post(
                eventLoop,
                () -> {
                    body.complete();
                    timers.remove(0).run();
                });
        runQueuedTasks();

        assertFailed(late, "ABORTED", false);
        assertThat(ends()).map(TransactionCommand.End::commits).containsExactly(false);
    }

    @Test
    void workBeforeTheFirstChangeHasNoTimeout() {
        Promise<Void> work = Promise.promise();
        Future<Void> slow = run(named, tx -> work.future().compose(done -> change(tx)));
        assertThat(timers).isEmpty();
        work.complete();
        await(slow);
    }

    @Test
    void functionDoesNotRunAfterItsStartHasTimedOut() {
        stalled = Verb.TXINIT;
        Future<Void> late = run(named, this::change);
        fireTimers();
        fireTimers();
        assertFailed(late, "did not start", false);

        Contexts.post(eventLoop, () -> lateReply.complete(epoch(false)));
        await(run(named, this::change));
        assertThat(sent).map(Command::verb).containsExactly(Verb.TXINIT, Verb.TXCURSOR, Verb.TXEND);
    }

    @Test
    void unansweredChangeIsAborted() {
        stalled = Verb.TXCURSOR;
        Future<Void> stuck = run(anonymous, this::change);
        fireTimers();
        assertFailed(stuck, "ABORTED", false);
    }

    @Test
    void unansweredCommitMayHaveHappened() {
        stalled = Verb.TXEND;
        Future<Void> stuck = run(anonymous, this::change);
        fireTimers();
        assertThat(stuck.isComplete()).isFalse();
        fireTimers();
        assertFailed(stuck, "may have been committed", true);
    }

    @Test
    void unansweredAbortReportsTheFailureOfTheFunction() {
        stalled = Verb.TXEND;
        Future<Void> stuck =
                run(anonymous, tx -> change(tx).compose(done -> Future.failedFuture("own")));
        fireTimers();
        assertThat(stuck.cause()).hasMessage("own");
    }

    private Future<Void> run(
            TransactionOptions options, Function<Transaction, Future<Void>> function) {
        Future<Void> outcome = pool.run(options, function);
        runQueuedTasks();
        return outcome;
    }

    private Future<Void> change(Transaction tx) {
        return tx.commitCursor("t", "c", new Place(1, 1));
    }

    private void fireTimers() {
        List<Runnable> due = List.copyOf(timers);
        timers.clear();
        Contexts.post(eventLoop, () -> due.forEach(Runnable::run));
        runQueuedTasks();
    }

    /** Everything runs on one event loop, and no transaction needs this many turns. */
    private void runQueuedTasks() {
        for (int n = 0; n < 20; n++) {
            Promise<Void> turn = Promise.promise();
            Contexts.post(eventLoop, turn::complete);
            await(turn.future());
        }
    }

    private List<TransactionCommand.End> ends() {
        return sent.stream()
                .filter(TransactionCommand.End.class::isInstance)
                .map(TransactionCommand.End.class::cast)
                .toList();
    }

    private static void assertFailed(Future<?> outcome, String text, boolean mayHaveHappened) {
        assertThat(outcome.cause()).hasMessageContaining(text);
        assertThat(WalrusClientException.mayHaveHappened(outcome.cause()))
                .isEqualTo(mayHaveHappened);
    }

    private Reply epoch(boolean pending) {
        return new Reply.Json(
                JsonObject.of("producer", 1, "epoch", sent.size(), "pending", pending).encode());
    }

    @Override
    public Future<Reply> send(Command command) {
        sent.add(command);
        return command.verb() == stalled
                ? lateReply.future()
                : Future.succeededFuture(epoch(isPending && command.verb() == Verb.TXEND));
    }

    @Override
    public Future<Reply> resend(Command command) {
        resent.add(command);
        return send(command);
    }

    @Override
    public Future<Void> close() {
        return Future.succeededFuture();
    }
}
