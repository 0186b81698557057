package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpMethod;
import io.walrus.client.BlockingWorker;
import io.walrus.client.GroupWorker;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.node.NodeFixture;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand.Excuse;
import io.walrus.protocol.GroupCommand.GiveBack;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.Verb;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What becomes of a job whose handler is running when something closes. */
@Tag("slow")
final class WorkerShutdownTest {

    private static final GroupWorkerOptions WORK =
            new GroupWorkerOptions().setHoldMillis(600_000).setDelayMillis(0);

    enum Closing {
        WORKER,
        CLIENT,
        VERTICLE,
        VERTX
    }

    private static NodeFixture node;

    @SuppressWarnings("NullAway") // The node starts before JUnit creates an instance.
    private final ConsumerFixture app = new ConsumerFixture(node);

    private final List<Throwable> reported = new CopyOnWriteArrayList<>();
    private final List<Promise<Void>> jobs = new CopyOnWriteArrayList<>();

    @BeforeAll
    static void startNode(@TempDir Path dir) {
        node = NodeFixture.start(dir);
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @AfterEach
    void stopApplication() {
        app.close();
    }

    @Test
    void jobKeepsItsHoldAndItsKeyAfterAnUndeployment() {
        await(app.client.register(app.topic));
        await(app.group.create(new TopicGroupOptions().setOrderedByKey(true)));
        await(app.client.appendRecord(app.topic, TopicRecord.of("ada", "first")));
        String id = deploy(() -> work(app.group, WORK, this::newJob));
        until(() -> jobs.size() == 1);
        await(app.client.appendRecord(app.topic, TopicRecord.of("ada", "second")));

        await(app.vertx.undeploy(id));
        outlastTheTimeThatAClosingClientAllows();

        assertThat(app.takeAvailable()).isEmpty();
        assertThat(app.state("taken")).isOne();
        jobs.get(0).complete();
        assertThat(take().payload()).hasToString("second");
        assertThat(reported).isEmpty();
    }

    private void outlastTheTimeThatAClosingClientAllows() {
        var other = app.client.group(app.topic, "other");
        await(other.create(new TopicGroupOptions()));
        WalrusClient client = app.connect();
        client.group(app.topic, "other").work(WORK, this::newJob).exceptionHandler(abandoned -> {});
        until(() -> jobs.size() > 1);
        await(client.close());
    }

    @Test
    void jobThatNeverEndsIsExcusedOneHoldTimeAfterAnUndeployment() {
        fill(1, "job");
        var options = new GroupWorkerOptions().setHoldMillis(3_000);
        String id = deploy(() -> work(app.group, options, this::newJob));
        until(() -> jobs.size() == 1);

        await(app.vertx.undeploy(id));

        assertThat(take().deliveries()).isEqualTo(2);
    }

    @Test
    void undeployedWorkerEndsWithItsVertxAlthoughItsClientBelongsToAnother() {
        fill(1, "job");
        Vertx host = Vertx.vertx();
        String id =
                await(
                        host.deployVerticle(
                                context ->
                                        Future.succeededFuture(
                                                work(app.group, WORK, this::newJob))));
        until(() -> jobs.size() == 1);

        await(host.undeploy(id));
        await(host.close());

        assertThat(app.takeAvailable()).containsExactly("job");
    }

    @ParameterizedTest
    @EnumSource
    void failureAfterClosingHasBegunIsNotADelivery(Closing closing) {
        fill(1, "job");
        Vertx host = Vertx.vertx();
        WalrusClient client = connect(host);
        var caller = new Caller(client);
        String id = await(host.deployVerticle(caller));
        until(() -> caller.requests.get() == 1);

        Future<Void> closed =
                switch (closing) {
                    case WORKER -> caller.worker.join().close();
                    case CLIENT -> client.close();
                    case VERTICLE -> host.undeploy(id);
                    case VERTX -> host.close();
                };
        if (closing == Closing.WORKER || closing == Closing.CLIENT) {
            caller.http.join().close();
        }
        await(closed);
        await(host.close());

        assertThat(app.takeAvailable()).containsExactly("job");
        assertThat(caller.calls).hasValue(1);
    }

    /** Calls a service that never answers. Its stop method closes the worker last. */
    private final class Caller extends VerticleBase {
        final CompletableFuture<GroupWorker> worker = new CompletableFuture<>();
        final CompletableFuture<HttpClient> http = new CompletableFuture<>();
        final AtomicInteger calls = new AtomicInteger();
        final AtomicInteger requests = new AtomicInteger();
        private final Promise<Void> failed = Promise.promise();
        private final WalrusClient client;
        private final int port =
                await(
                                app.vertx
                                        .createHttpServer()
                                        .requestHandler(request -> requests.incrementAndGet())
                                        .listen(0, "127.0.0.1"))
                        .actualPort();

        Caller(WalrusClient client) {
            this.client = client;
        }

        @Override
        public Future<?> start() {
            http.complete(vertx.createHttpClient());
            worker.complete(
                    client.group(app.topic, "workers")
                            .work(WORK, job -> call())
                            .exceptionHandler(failure -> failed.tryComplete()));
            return Future.succeededFuture();
        }

        private Future<?> call() {
            calls.incrementAndGet();
            return http.join()
                    .request(HttpMethod.GET, port, "127.0.0.1", "/")
                    .compose(HttpClientRequest::send);
        }

        @Override
        public Future<?> stop() {
            http.join().close();
            return failed.future().compose(ok -> worker.join().close());
        }
    }

    @Test
    void jobThatKeepsClosingItsWorkerBecomesADeadLetter() {
        fill(1, "bad");

        for (int round = 1; round <= 3 + 1; round++) {
            failWhileClosing(app.group);
        }

        until(() -> app.state("dead_letters") == 1);
    }

    @Test
    void jobThatNeverLetsItsClientCloseInTimeBecomesADeadLetter() {
        fill(1, "bad");
        for (int round = 1; round <= 3; round++) {
            TakenEntry entry = take();
            var receipt =
                    new Receipt(
                            entry.place().segment(), entry.place().offset(), entry.deliveries());
            await(app.client.send(new Excuse(app.topic, "workers", 0, List.of(receipt))));
        }
        WalrusClient client = app.connect();
        work(client.group(app.topic, "workers"), WORK, this::newJob);
        until(() -> jobs.size() == 1);

        await(client.close());

        until(() -> app.state("dead_letters") == 1);
    }

    @Test
    void olderNodeExcusesTheFirstTenDeliveries() {
        fill(1, "bad");
        TopicGroup older =
                app.intercepted(
                                command ->
                                        command.verb() == Verb.EXCUSE
                                                ? new Reply.Err(
                                                        ErrorCode.NO_COMMAND, "no such command")
                                                : null)
                        .group(app.topic, "workers");
        for (int delivery = 1; delivery < 10; delivery++) {
            await(app.group.giveBack(List.of(take()), 0, GiveBack.UNHANDLED));
        }

        failWhileClosing(older);
        failWhileClosing(older);

        until(() -> app.state("dead_letters") == 1);
    }

    private void failWhileClosing(TopicGroup group) {
        jobs.clear();
        GroupWorker worker =
                work(group, new GroupWorkerOptions(WORK).setConcurrency(1), this::newJob);
        until(() -> jobs.size() == 1);
        Future<Void> closed = worker.close();
        jobs.get(0).fail("interrupted");
        await(closed);
    }

    @ParameterizedTest
    @EnumSource(names = {"EVENT_LOOP", "WORKER", "VIRTUAL_THREAD"})
    void handlerCanWaitForItsOwnWorkerToClose(ThreadingModel model) {
        fill(1, "stop");
        var worker = new CompletableFuture<GroupWorker>();
        Function<TakenEntry, Future<?>> handler =
                job ->
                        switch (model) {
                            case WORKER ->
                                    Future.succeededFuture(
                                            worker.join()
                                                    .close()
                                                    .toCompletionStage()
                                                    .toCompletableFuture()
                                                    .join());
                            case VIRTUAL_THREAD ->
                                    Future.succeededFuture(worker.join().close().await());
                            default -> app.client.topics().compose(ok -> worker.join().close());
                        };

        app.deploy(model, () -> worker.complete(work(app.group, WORK, handler)));

        assertAcknowledged();
        await(worker.join().close());
    }

    @Test
    void handlerCanWaitForItsOwnClientToClose() {
        fill(1, "stop");
        WalrusClient client = app.connect();

        client.group(app.topic, "workers")
                .workAtomically(WORK, (job, transaction) -> client.close())
                .exceptionHandler(reported::add);

        assertAcknowledged();
        await(client.close());
    }

    @Test
    void blockingHandlerCanCloseItsWorkerAndItsClient() {
        fill(1, "stop");
        WalrusClient client = app.connect();
        var worker = new CompletableFuture<BlockingWorker>();

        worker.complete(
                client.blocking()
                        .group(app.topic, "workers")
                        .work(
                                WORK,
                                job -> {
                                    worker.join().close();
                                    client.close().await();
                                })
                        .exceptionHandler(reported::add));

        assertAcknowledged();
        worker.join().close();
    }

    @Test
    void closingThatAHandlerDoesNotWaitForEndsAfterItsAcknowledgement() {
        fill(1, "stop");
        var worker = new CompletableFuture<GroupWorker>();
        Promise<Long> offsetWhenClosed = Promise.promise();
        Function<TakenEntry, Future<?>> handler =
                job -> {
                    worker.join()
                            .close()
                            .compose(closed -> app.group.state())
                            .map(state -> state.getLong("offset"))
                            .onComplete(offsetWhenClosed);
                    return app.client.topics();
                };

        deploy(() -> worker.complete(work(app.group, WORK, handler)));

        assertThat(await(offsetWhenClosed.future())).isOne();
    }

    private void assertAcknowledged() {
        until(() -> app.state("offset") == 1);
        assertThat(app.state("dead_letters")).isZero();
        assertThat(reported).isEmpty();
    }

    private void fill(int deliveriesMax, String payload) {
        app.fill(payload);
        await(app.group.create(new TopicGroupOptions().setDeliveriesMax(deliveriesMax)));
    }

    private GroupWorker work(
            TopicGroup group, GroupWorkerOptions options, Function<TakenEntry, Future<?>> handler) {
        return group.work(options, handler).exceptionHandler(reported::add);
    }

    private Future<Void> newJob(TakenEntry entry) {
        Promise<Void> job = Promise.promise();
        jobs.add(job);
        return job.future();
    }

    private String deploy(Runnable start) {
        return app.deploy(ThreadingModel.EVENT_LOOP, start);
    }

    private TakenEntry take() {
        List<TakenEntry> taken = await(app.group.take(new TakeOptions().setWaitMillis(10_000)));
        assertThat(taken).hasSize(1);
        return taken.get(0);
    }

    private static WalrusClient connect(Vertx vertx) {
        return WalrusClient.create(
                vertx,
                new WalrusClientOptions().setAddresses("127.0.0.1:" + node.node().clientPort()));
    }

    private static void until(Callable<Boolean> condition) {
        Awaitility.await().until(condition);
    }
}
