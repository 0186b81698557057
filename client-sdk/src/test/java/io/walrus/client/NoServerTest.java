package io.walrus.client;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Reply;
import io.walrus.scripted.ClosedPort;
import io.walrus.scripted.ScriptedServer;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.logging.Logger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What an application learns when no server listens at its address. */
class NoServerTest {

    private final Vertx vertx = Vertx.vertx();
    private final Logger logger = Logger.getLogger("io.walrus.client");
    private final List<String> warnings = new CopyOnWriteArrayList<>();
    private final int port;
    private final String problem;
    private final WalrusClient client;

    NoServerTest() throws IOException {
        port = ClosedPort.next();
        problem = "cannot connect to 127.0.0.1:" + port;
        client =
                WalrusClient.create(
                        vertx,
                        new WalrusClientOptions()
                                .setAddresses("127.0.0.1:" + port)
                                .setRequestTimeoutMillis(200)
                                .setReconnectPauseMillisMax(50));
        logger.setFilter(
                line -> {
                    if (line.getMessage().contains("keeps retrying, but " + problem)) {
                        warnings.add(line.getMessage());
                    }
                    return false;
                });
    }

    @AfterEach
    void close() {
        await(vertx.close());
        logger.setFilter(null);
    }

    static List<Named<Consumer<WalrusClient>>> uses() {
        return List.of(
                Named.of("table", client -> client.table("t")),
                Named.of(
                        "transaction",
                        client -> client.transaction(tx -> Future.succeededFuture())),
                Named.of(
                        "reader",
                        client ->
                                client.reader("t", new TopicReaderOptions()).handler(entry -> {})),
                Named.of(
                        "taker",
                        client -> client.taker("t", new TopicTakerOptions()).handler(entry -> {})),
                Named.of("worker", NoServerTest::startWorker),
                Named.of("writer", client -> client.writer("t").write(Buffer.buffer())));
    }

    @ParameterizedTest
    @MethodSource("uses")
    void everyUseLogsTheProblem(Consumer<WalrusClient> use) {
        use.accept(client);

        Awaitility.await().until(() -> !warnings.isEmpty());
    }

    @Test
    void eachOutageIsLoggedOnce() throws IOException {
        assertThatThrownBy(() -> await(client.register("t"))).hasMessageContaining(problem);
        assertThatThrownBy(() -> await(client.waitForShared("t", 1))).hasMessageContaining(problem);
        Awaitility.await().until(() -> warnings.size() == 1);

        ClosedPort.open(port);
        var server = ScriptedServer.startAt(port, vertx, (peer, request) -> peer.reply(Reply.ok()));
        await(RetryPolicy.REPEATABLE.retry(vertx, () -> client.register("t")));
        server.close();
        client.table("t");

        Awaitility.await().until(() -> warnings.size() > 1);
    }

    @Test
    void workerReportsItsFirstFailureToConnect() {
        var retries = new AtomicInteger();
        var metrics =
                new ClientMetrics() {
                    @Override
                    public void retried(Retry kind) {
                        retries.incrementAndGet();
                    }
                };
        var options =
                new WalrusClientOptions()
                        .setAddresses("127.0.0.1:" + port)
                        .setConnectRoundsMax(1)
                        .setMetrics(metrics);
        Promise<Integer> retriesAtReport = Promise.promise();

        vertx.runOnContext(
                turn ->
                        startWorker(WalrusClient.create(vertx, options))
                                .exceptionHandler(
                                        failure -> retriesAtReport.tryComplete(retries.get())));

        assertThat(await(retriesAtReport.future())).isOne();
    }

    @Test
    void transactionThatCannotStartNamesTheAddress() {
        var options = new TransactionOptions().setTransactionalId("id");
        client.transaction(options, tx -> Future.succeededFuture());
        options.setTimeoutMillis(100);

        Awaitility.await()
                .untilAsserted(
                        () ->
                                assertThatThrownBy(
                                                () ->
                                                        await(
                                                                client.transaction(
                                                                        options,
                                                                        tx ->
                                                                                Future
                                                                                        .succeededFuture())))
                                        .hasMessageContaining("because the client " + problem));
    }

    private static GroupWorker startWorker(WalrusClient client) {
        return client.group("t", "g")
                .work(new GroupWorkerOptions(), entry -> Future.succeededFuture());
    }
}
