package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.walrus.client.GroupStream;
import io.walrus.client.GroupWorker;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.TakeOptions;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.TopicTakerOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientException;
import io.walrus.node.NodeFixture;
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
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Streams and workers follow the threads and the lifecycle of the verticle that creates them. */
@Tag("slow")
class ConsumersInVerticlesTest {

    private static final int HOLD_MILLIS = 900;

    private static NodeFixture node;

    private ConsumerFixture app;
    private final List<String> seen = new CopyOnWriteArrayList<>();
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();

    @BeforeAll
    static void startNode(@TempDir Path dir) {
        node = NodeFixture.start(dir);
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    @BeforeEach
    void startApplication() {
        app = new ConsumerFixture(node);
    }

    @AfterEach
    void stopApplication() {
        app.close();
    }

    @Test
    void blockedWorkerVerticleKeepsTheEntriesOfItsWorkerAndItsStream() {
        app.fill("a", "b", "c", "d");
        var blocked = new CompletableFuture<Void>();
        Function<TakenEntry, Future<?>> slow =
                entry -> {
                    blocked.join();
                    seen.add(entry.payload() + "" + entry.deliveries());
                    return Future.succeededFuture();
                };
        var workerOptions = new GroupWorkerOptions().setConcurrency(2).setHoldMillis(HOLD_MILLIS);
        var takeOptions = new TakeOptions().setEntriesMax(2).setHoldMillis(HOLD_MILLIS);
        try {
            app.deploy(ThreadingModel.WORKER, () -> app.group.work(workerOptions, slow));
            app.deploy(
                    ThreadingModel.WORKER,
                    () ->
                            app.group.stream(takeOptions)
                                    .handler(
                                            entry -> {
                                                slow.apply(entry)
                                                        .onSuccess(
                                                                done ->
                                                                        app.group.acknowledge(
                                                                                entry));
                                            }));
            until(() -> app.state("waiting") == 0);
            long firstHoldOverMillis = app.state("oldest_millis") + HOLD_MILLIS;
            until(() -> app.state("oldest_millis") > firstHoldOverMillis);

            assertThat(app.takeAvailable()).isEmpty();
        } finally {
            blocked.complete(null);
        }
        until(() -> app.state("offset") == 4);
        assertThat(seen).containsExactlyInAnyOrder("a1", "b1", "c1", "d1");
    }

    @Test
    void handlersOnVirtualThreadsAwaitConcurrentlyInAWorkerAndInOrderInAReader() {
        app.fill("a", "b", "c");
        Promise<Void> allStarted = Promise.promise();
        var started = new AtomicInteger();
        Function<TakenEntry, Future<?>> awaiting =
                entry -> {
                    if (started.incrementAndGet() == 3) {
                        allStarted.complete();
                    }
                    return Future.succeededFuture(allStarted.future().await());
                };
        app.deploy(
                ThreadingModel.VIRTUAL_THREAD,
                () -> {
                    app.group.work(new GroupWorkerOptions(), awaiting);
                    app.client
                            .reader(app.topic, new TopicReaderOptions())
                            .handler(
                                    entry -> {
                                        seen.add("start " + entry.payload());
                                        app.client.topics().await();
                                        seen.add("end");
                                    });
                });

        until(() -> app.state("offset") == 3 && seen.size() == 6);
        assertThat(seen).containsExactly("start a", "end", "start b", "end", "start c", "end");
    }

    @Test
    void closingAWorkerGivesBackWhatWaitsBehindABlockedHandler() {
        app.fill("a", "b", "c");
        var blocked = new CompletableFuture<Void>();
        var worker = new CompletableFuture<GroupWorker>();
        Function<TakenEntry, Future<?>> slow =
                entry -> {
                    seen.add(entry.payload().toString());
                    return Future.succeededFuture(blocked.join());
                };
        app.deploy(
                ThreadingModel.WORKER,
                () -> worker.complete(app.group.work(new GroupWorkerOptions(), slow)));
        try {
            until(() -> !seen.isEmpty());
            worker.join().close();

            assertThat(await(app.group.take(new TakeOptions())))
                    .extracting(entry -> entry.payload().toString())
                    .containsExactly("b", "c");
        } finally {
            blocked.complete(null);
        }
        await(worker.join().close());
        assertThat(seen).containsExactly("a");
    }

    @ParameterizedTest
    @EnumSource(names = {"EVENT_LOOP", "WORKER"})
    void eachEntryOfAWorkerGetsItsOwnContext(ThreadingModel model) {
        app.fill("a", "b", "c");
        List<Context> contexts = new CopyOnWriteArrayList<>();
        Function<TakenEntry, Future<?>> handler =
                entry -> {
                    Context own = Vertx.currentContext();
                    return app.client
                            .topics()
                            .onSuccess(
                                    topics ->
                                            contexts.add(
                                                    own.equals(Vertx.currentContext())
                                                            ? own
                                                            : null));
                };

        String id = app.deploy(model, () -> app.group.work(new GroupWorkerOptions(), handler));

        until(() -> contexts.size() == 3);
        assertThat(contexts)
                .doesNotHaveDuplicates()
                .allMatch(own -> own.deploymentID().equals(id) && own.threadingModel() == model);
    }

    @ParameterizedTest
    @EnumSource(names = {"EVENT_LOOP", "WORKER"})
    void undeployingStopsEveryConsumerOfAClientFromElsewhere(ThreadingModel model) {
        app.fill();
        var worker = new CompletableFuture<GroupWorker>();
        String id =
                app.deploy(
                        model,
                        () -> {
                            worker.complete(app.group.work(new GroupWorkerOptions(), this::record));
                            app.group.stream(new TakeOptions())
                                    .exceptionHandler(failures::add)
                                    .handler(this::record);
                            app.client
                                    .taker(app.topic, new TopicTakerOptions())
                                    .pause()
                                    .exceptionHandler(failures::add)
                                    .handler(entry -> seen.add("taken"));
                            app.client
                                    .reader(app.topic, new TopicReaderOptions())
                                    .exceptionHandler(failures::add)
                                    .handler(entry -> seen.add("read"));
                        });

        await(app.vertx.undeploy(id));
        app.put("late");

        until(() -> failures.size() == 3);
        assertThat(failures)
                .extracting(failure -> ((WalrusClientException) failure).kind())
                .containsOnly(WalrusClientException.Kind.CLOSED);
        assertThat(await(app.group.take(new TakeOptions()))).hasSize(1);
        assertThat(seen).isEmpty();
    }

    @Test
    void undeployingCommitsAndGivesBackBeforeTheVerticlesOwnClientCloses() {
        app.fill("a", "b", "c");
        String id =
                app.deploy(
                        ThreadingModel.EVENT_LOOP,
                        () -> {
                            WalrusClient own = app.connect();
                            own.reader(
                                            app.topic,
                                            new TopicReaderOptions()
                                                    .setCursor("me")
                                                    .setCommitMillis(600_000))
                                    .handler(entry -> seen.add("read"));
                            GroupStream stream =
                                    own.group(app.topic, "workers").stream(new TakeOptions());
                            stream.handler(
                                    entry -> record(entry).onSuccess(done -> stream.pause()));
                        });
        until(() -> seen.size() == 4);

        await(app.vertx.undeploy(id));

        until(() -> await(app.client.cursor(app.topic, "me")).offset() == 3);
        assertThat(await(app.group.take(new TakeOptions()))).hasSize(2);
    }

    @Test
    void undeployingStopsExtendingAnEntryWhoseHandlerNeverFinishes() {
        app.fill("a");
        var options = new GroupWorkerOptions().setConcurrency(1).setHoldMillis(150);
        String id =
                app.deploy(
                        ThreadingModel.EVENT_LOOP,
                        () ->
                                app.group.work(
                                        options,
                                        entry ->
                                                record(entry)
                                                        .compose(
                                                                seen ->
                                                                        Promise.promise()
                                                                                .future())));
        until(() -> !seen.isEmpty());

        await(app.vertx.undeploy(id));

        assertThat(await(app.group.take(new TakeOptions()))).hasSize(1);
    }

    @Test
    void workerCreatedAfterItsVerticleWasUndeployedTakesNothing() {
        app.fill("a");
        var context = new CompletableFuture<Context>();
        await(
                app.vertx.undeploy(
                        app.deploy(
                                ThreadingModel.EVENT_LOOP,
                                () -> context.complete(Vertx.currentContext()))));
        Promise<Void> started = Promise.promise();

        context.join()
                .runOnContext(
                        turn -> {
                            app.group.work(new GroupWorkerOptions(), this::record);
                            app.group.state().onComplete(state -> started.complete());
                        });
        await(started.future());
        await(app.client.topics());

        assertThat(app.takeAvailable()).containsExactly("a");
    }

    private Future<?> record(TakenEntry entry) {
        seen.add(entry.payload().toString());
        return Future.succeededFuture();
    }

    private static void until(Callable<Boolean> condition) {
        Awaitility.await().until(condition);
    }
}
