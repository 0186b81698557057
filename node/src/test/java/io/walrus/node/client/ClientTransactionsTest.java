package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static io.walrus.node.operation.transaction.HeldTransaction.committed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.CommandTransport;
import io.walrus.client.Entry;
import io.walrus.client.GroupWorker;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.Place;
import io.walrus.client.RecordPlace;
import io.walrus.client.RetryPolicy;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.TransactionOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.node.NodeFixture;
import io.walrus.node.operation.transaction.HeldTransaction;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partitioner;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.TransactionalProducer;
import io.walrus.protocol.Verb;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions of the Java client and its workers, against a real node. */
@Tag("slow")
class ClientTransactionsTest {
    private static NodeFixture node;

    @SuppressWarnings("NullAway") // The node starts before JUnit creates an instance.
    private final ConsumerFixture app = new ConsumerFixture(node);

    private final WalrusClient client = app.client;
    private final String topic = app.topic;

    @BeforeAll
    static void startNode(@TempDir Path dir) {
        node = NodeFixture.start(dir, draft -> draft.segmentEntriesMax = 200);
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @AfterEach
    void closeApplication() {
        app.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void commitWaitsForAllAppendsAndKeepsTheOrderOfEachKey(boolean isLocal) {
        await(app.connect().setPartitions(topic, 3));
        WalrusClient sender = isLocal ? node.node().client() : client;
        var places = new ArrayList<Future<RecordPlace>>();
        String result =
                await(
                        sender.transaction(
                                tx -> {
                                    for (int n = 0; n < 900; n++) {
                                        places.add(
                                                tx.append(
                                                        topic,
                                                        TopicRecord.of("k" + n % 9, "" + n)));
                                    }
                                    return Future.succeededFuture("result");
                                }));
        assertThat(result).isEqualTo("result");

        List<Entry> entries =
                await(
                        client.reader(topic, new TopicReaderOptions().setEndingAtEnd(true))
                                .collect(Collectors.toList()));
        assertThat(entries).hasSize(900);
        for (Entry entry : entries) {
            assertThat(entry.partition())
                    .isEqualTo(Partitioner.ofKey(Objects.requireNonNull(entry.key()), 3));
            assertThat(await(places.get(Integer.parseInt(entry.payload().toString()))).place())
                    .isEqualTo(entry.place());
        }
        assertThat(committed(client, topic + "@1").stream().map(Integer::valueOf))
                .isNotEmpty()
                .isSorted();
    }

    @Test
    void transactionMayBeLargerThanAFrame() {
        app.fill();
        client.blocking()
                .transaction(
                        tx -> {
                            for (int n = 0; n < 12; n++) {
                                tx.append(topic, Buffer.buffer(new byte[200_000]));
                            }
                        });
        assertThat(committed(client, topic)).hasSize(12);
    }

    @Test
    void failedChangeAbortsEvenIfTheFunctionIgnoresIt() {
        app.fill();
        var held = new HeldTransaction(client).with(topic, "x");
        held.changes.append("missing", Buffer.buffer("y"));
        assertRefused(held.commit(), ErrorCode.NO_TOPIC);
        assertThat(failureOf(held.changes.append(topic, Buffer.buffer("late"))))
                .hasMessageContaining("already ended");
        app.put("after");
        assertThat(committed(client, topic)).containsExactly("after");
    }

    @Test
    void blockingTransactionOnAWorkerAbortsIfItThrows() {
        app.fill();
        var bug = new IllegalStateException("bug");
        app.deploy(
                ThreadingModel.WORKER,
                () -> {
                    assertThatThrownBy(
                                    () ->
                                            client.blocking()
                                                    .transaction(
                                                            tx -> {
                                                                tx.append(
                                                                        topic, Buffer.buffer("x"));
                                                                throw bug;
                                                            }))
                            .isSameAs(bug);
                    client.blocking().transaction(tx -> tx.append(topic, Buffer.buffer("a")));
                    client.blocking().transaction(tx -> {});
                });
        assertThat(committed(client, topic)).containsExactly("a");
    }

    @Test
    void cursorMovesInThePartitionOfItsEntry() {
        await(client.setPartitions(topic, 2));
        String second = topic + "@1";
        await(client.appendBatch(second, List.of(Buffer.buffer("a"), Buffer.buffer("b"))));
        var held = new HeldTransaction(client);
        List<Entry> entries = await(client.readRecords(second, Place.FIRST, 1_000)).entries();
        await(held.changes.commitCursor(topic, "c", entries.get(1)));
        await(held.changes.commitCursor(topic, "c", entries.get(0)));
        assertThat(await(client.cursorOffset(second, "c"))).isZero();
        await(held.commit());
        Awaitility.await().until(() -> await(client.cursorOffset(second, "c")) == 2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void lateStartOnlyAbortsAnAnonymousTransaction(boolean changesAfterwards) {
        app.fill();
        var sent = new CopyOnWriteArrayList<Command>();
        WalrusClient observed =
                app.intercepted(
                        command -> {
                            sent.add(command);
                            return null;
                        });
        var held = new HeldTransaction(observed).with(topic, "x");

        assertThat(sent.get(0).verb()).isEqualTo(Verb.TXINIT);
        await(client.send(sent.get(0)));
        if (changesAfterwards) {
            held.changes.commitCursor(topic, "c", Place.FIRST);
        }

        assertRefused(held.commit(), ErrorCode.ABORTED);
        await(new HeldTransaction(observed).with(topic, "a").commit());
        Awaitility.await().until(() -> committed(client, topic).equals(List.of("a")));
    }

    @Test
    void lateStartDoesNotDisturbANamedTransaction() {
        app.fill();
        var sent = new CopyOnWriteArrayList<Command>();
        WalrusClient observed =
                app.intercepted(
                        command -> {
                            sent.add(command);
                            return null;
                        });
        var held =
                new HeldTransaction(observed, new TransactionOptions().setTransactionalId(topic))
                        .with(topic, "a");

        assertThat(sent.get(0).verb()).isEqualTo(Verb.TXINIT);
        await(client.send(sent.get(0)));

        await(held.commit());
    }

    @Test
    void olderNodeGetsAStartWithoutAnInstance() {
        app.fill();
        var refusal =
                new Reply.Err(ErrorCode.BAD_REQUEST, "timeoutMillis must be the last argument");
        WalrusClient older =
                app.intercepted(
                        command ->
                                command instanceof TransactionCommand.Init init
                                                && init.instance() != 0
                                        ? refusal
                                        : null);
        var named = new TransactionOptions().setTransactionalId(topic);

        await(older.transaction(named, tx -> tx.append(topic, Buffer.buffer("a"))));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void fencedClientDoesNotTakeItsIdBack(boolean looksAnonymous) {
        app.fill();
        var named =
                new TransactionOptions()
                        .setTransactionalId(
                                looksAnonymous ? TransactionalProducer.anonymousId() : topic);
        var old = new HeldTransaction(client, named).with(topic, "x");
        var successor = new HeldTransaction(app.connect(), named).with(topic, "a");
        assertRefused(old.commit(), ErrorCode.FENCED);
        assertRefused(
                client.transaction(named, tx -> tx.append(topic, Buffer.buffer("y"))),
                ErrorCode.FENCED);
        await(successor.commit());
        assertThat(committed(client, topic)).containsExactly("a");
    }

    @Test
    void embeddedWorkerRedeliversTheEntryOfAHungHandler() {
        app.fill("job");
        String results = topic + "-results";
        await(client.register(results));
        WalrusClient embedded = node.node().client();
        GroupWorker worker =
                embedded.group(topic, "workers")
                        .workAtomically(
                                new GroupWorkerOptions(),
                                new TransactionOptions().setTimeoutMillis(1_000),
                                (job, tx) -> {
                                    Future<?> stored = tx.append(results, job.payload());
                                    return job.deliveries() == 1
                                            ? Promise.promise().future()
                                            : stored;
                                });
        worker.exceptionHandler(timedOut -> {});

        Awaitility.await().until(() -> committed(client, results).equals(List.of("job")));
        await(worker.close());
    }

    @Test
    void idIsUsableAfterATimeout() {
        app.fill();
        var named = new TransactionOptions().setTransactionalId(topic).setTimeoutMillis(1_000);
        var slow = new HeldTransaction(client, named).with(topic, "x");
        app.put("after");
        assertThat(await(client.waitFor(topic, Place.FIRST, 20_000))).isTrue();
        assertRefused(slow.commit(), ErrorCode.ABORTED);
        await(
                RetryPolicy.REPEATABLE.retry(
                        app.vertx,
                        () ->
                                client.transaction(
                                        named, tx -> tx.append(topic, Buffer.buffer("a")))));
        assertThat(committed(client, topic)).containsExactly("after", "a");
    }

    @Test
    void everyRequestIsRepeatedAfterALostReplyAndCountsOnce() {
        app.fill("job");
        Set<Command> seen = ConcurrentHashMap.newKeySet();
        WalrusClient lossy =
                losing(
                        command -> command instanceof TransactionCommand && seen.add(command),
                        ErrorCode.UNKNOWN);
        TopicGroup group = lossy.group(topic, "workers");
        List<TakenEntry> job = await(group.take(new TakeOptions()));
        var held = new HeldTransaction(lossy).with(topic, "a").with(topic + "@0", "b");
        held.changes.acknowledge(group, job);
        await(held.commit());
        assertThat(seen).hasSize(5);
        assertThat(committed(client, topic)).containsExactly("job", "a", "b");
        assertThat(app.state("taken")).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"FORGOTTEN", "FORBIDDEN"})
    void commitWithoutADefiniteReplyMayHaveHappened(ErrorCode code) {
        app.fill();
        var isFirst = new AtomicBoolean(true);
        WalrusClient lossy =
                losing(command -> command.verb() == Verb.TXEND && isFirst.getAndSet(false), code);
        var named = new TransactionOptions().setTransactionalId(topic);
        var failure =
                (WalrusClientException)
                        failureOf(new HeldTransaction(lossy, named).with(topic, "a").commit());
        assertThat(failure.mayHaveHappened()).isTrue();
        assertThat(failure.mayRetry()).isFalse();
        await(new HeldTransaction(lossy, named).with(topic, "b").commit());
        assertThat(committed(client, topic)).containsExactly("a", "b");
    }

    @Test
    void appendThatMayBeStoredIsNotRoutedAgain() {
        await(client.setPartitions(topic, 2));
        var isFirst = new AtomicBoolean(true);
        WalrusClient lossy =
                losing(
                        command -> command.verb() == Verb.TXAPPEND && isFirst.getAndSet(false),
                        ErrorCode.UNKNOWN);
        assertRefused(
                lossy.transaction(tx -> tx.append(topic, Buffer.buffer("x"))), ErrorCode.ABORTED);
    }

    @Test
    void closingTheClientAbortsItsOpenTransactions() {
        app.fill();
        WalrusClient closing = app.connect();
        var held = new HeldTransaction(closing).with(topic, "x");
        await(closing.close());
        assertThat(failureOf(held.commit())).hasMessage("the client is closed");
        app.put("after");
        assertThat(committed(client, topic)).containsExactly("after");
    }

    @Test
    void onlyTheWorkerWithTheLatestDeliveryCommits() {
        app.fill("job");
        List<TakenEntry> expired = await(app.group.take(new TakeOptions().setHoldMillis(100)));
        List<TakenEntry> latest = await(app.group.take(new TakeOptions().setWaitMillis(20_000)));
        var slow = new HeldTransaction(client).with(topic, "x");
        var fast = new HeldTransaction(client).with(topic, "a");
        slow.changes.acknowledge(app.group, expired);
        assertRefused(slow.commit(), ErrorCode.NOT_HELD);
        fast.changes.acknowledge(app.group, latest);
        await(fast.commit());
        assertThat(committed(client, topic)).containsExactly("job", "a");
    }

    @Test
    void workerOnAnOlderNodeReportsThatAndMakesNoDeadLetters() {
        app.fill();
        await(app.group.create(new TopicGroupOptions().setDeliveriesMax(1)));
        WalrusClient old =
                app.intercepted(
                        command ->
                                command instanceof TransactionCommand
                                        ? new Reply.Err(ErrorCode.NO_COMMAND, "unknown command")
                                        : null);
        var failures = new CopyOnWriteArrayList<Throwable>();
        old.group(topic, "workers")
                .workAtomically(
                        new GroupWorkerOptions().setDelayMillis(0),
                        (job, tx) -> Future.succeededFuture())
                .exceptionHandler(failures::add);
        app.put("job");
        Awaitility.await().until(() -> failures.size() >= 3);
        assertThat(failures.get(0))
                .hasMessageContainingAll("UNSUPPORTED", "walrus cluster upgrade");
    }

    /** The node carries out the matching requests, but the client gets an error. */
    private WalrusClient losing(Predicate<Command> isLost, ErrorCode code) {
        return WalrusClient.over(
                app.vertx,
                new CommandTransport() {
                    @Override
                    public Future<Reply> send(Command command) {
                        return client.send(command)
                                .map(
                                        reply ->
                                                isLost.test(command.unpinned())
                                                        ? new Reply.Err(code, "injected")
                                                        : reply);
                    }

                    @Override
                    public Future<Void> close() {
                        return Future.succeededFuture();
                    }
                });
    }

    private static Throwable failureOf(Future<?> future) {
        await(future.otherwiseEmpty());
        return future.cause();
    }

    private static void assertRefused(Future<?> transaction, ErrorCode code) {
        assertThat(failureOf(transaction))
                .isInstanceOfSatisfying(
                        WalrusClientException.class,
                        failure -> {
                            assertThat(failure.errorCode()).contains(code);
                            assertThat(failure.mayHaveHappened()).isFalse();
                        });
    }
}
