package io.walrus.client;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNullPointerException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.ThreadingModel;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Reply;
import io.walrus.scripted.ScriptedLog;
import io.walrus.scripted.ScriptedServer;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The client's futures and streams keep the contracts of their Vert.x counterparts. */
class VertxContractsTest {

    private final Vertx vertx = Vertx.vertx();
    private final ScriptedLog log = new ScriptedLog().with("t", "a", "b", "c");
    private final WalrusClient client = connect(ScriptedServer.answering(vertx, log));

    @AfterEach
    void closeVertx() {
        await(vertx.close());
    }

    @Test
    void exceptionInAFutureListenerReachesTheExceptionHandler() {
        List<Throwable> reported = new CopyOnWriteArrayList<>();
        vertx.exceptionHandler(reported::add);
        Buffer entry = Buffer.buffer("x");
        List<Supplier<Future<?>>> calls =
                List.of(
                        client::topics,
                        () -> client.put("t", entry),
                        () -> client.waitFor("t", Place.FIRST, 1),
                        () -> client.writer("t").write(entry));

        for (Supplier<Future<?>> call : calls) {
            call.get()
                    .onComplete(
                            result -> {
                                throw new IllegalStateException("a bug in the listener");
                            });
        }

        Awaitility.await().until(() -> reported.size() == calls.size());
    }

    @Test
    void closeAndCommitCompleteOnTheCallersContext() {
        TopicReader reader = client.reader("t", new TopicReaderOptions().setCursor("me"));

        assertThat(completesOnCaller(reader::commit)).isTrue();
        assertThat(completesOnCaller(client::close)).isTrue();
    }

    @Test
    void workerVerticleMayBlockUntilTheClientIsClosed() {
        await(client.topics());

        deploy(
                new DeploymentOptions().setThreadingModel(ThreadingModel.WORKER),
                () -> client.close().toCompletionStage().toCompletableFuture().join());

        assertThat(await(client.topics().otherwiseEmpty())).isNull();
    }

    @Test
    void readerBelongsToItsVerticleEvenIfTheClientUsesAnotherVertx() {
        Vertx other = Vertx.vertx();
        try {
            Promise<Context> handledOn = Promise.promise();
            Deployable verticle =
                    context ->
                            Future.succeededFuture(
                                    client.reader("t", new TopicReaderOptions())
                                            .handler(
                                                    entry ->
                                                            handledOn.tryComplete(
                                                                    Vertx.currentContext())));
            String id = await(other.deployVerticle(verticle));

            assertThat(await(handledOn.future()).owner()).isSameAs(other);
            assertThat(handledOn.future().result().deploymentID()).isEqualTo(id);
        } finally {
            await(other.close());
        }
    }

    @Test
    void acknowledgementsThatShareARequestCompleteOnTheirOwnContexts() throws InterruptedException {
        BlockingQueue<ScriptedServer.Conversation> asked = new LinkedBlockingQueue<>();
        TopicGroup group =
                connect(ScriptedServer.start(vertx, (from, request) -> asked.add(from)))
                        .group("t", "g");
        var entry = new TakenEntry(Place.FIRST, 1, Buffer.buffer());
        group.acknowledge(entry);
        ScriptedServer.Conversation server = asked.take();
        Promise<Boolean> onCaller = Promise.promise();
        deploy(new DeploymentOptions(), () -> observe(group.acknowledge(entry), onCaller));

        server.reply(Reply.ok());
        asked.take().reply(Reply.ok());

        assertThat(await(onCaller.future())).isTrue();
    }

    @Test
    void replyForAnUndeployedWorkerPoolDoesNotAffectOtherCallers() throws InterruptedException {
        BlockingQueue<ScriptedServer.Conversation> asked = new LinkedBlockingQueue<>();
        WalrusClient shared =
                connect(ScriptedServer.start(vertx, (from, request) -> asked.add(from)));
        List<Throwable> reported = new CopyOnWriteArrayList<>();
        vertx.exceptionHandler(reported::add);
        var ownPool =
                new DeploymentOptions()
                        .setThreadingModel(ThreadingModel.WORKER)
                        .setWorkerPoolName("own");
        await(vertx.undeploy(deploy(ownPool, () -> shared.register("gone"))));
        Future<Void> other = shared.register("other");

        asked.take().reply(Reply.ok());
        asked.take().reply(Reply.ok());

        await(other);
        assertThat(reported).isEmpty();
    }

    @Test
    void pauseFromAnotherThreadTakesEffectBeforeTheNextEntry() {
        List<Entry> seen = new CopyOnWriteArrayList<>();
        TopicReader reader = client.reader("t", new TopicReaderOptions());
        reader.handler(
                entry -> {
                    CompletableFuture.runAsync(reader::pause).join();
                    seen.add(entry);
                });
        Awaitility.await().until(() -> !seen.isEmpty());

        await(client.topics());

        assertThat(seen).hasSize(1);
    }

    @Test
    void handlerStaysOnTheEventLoopWhenBlockingCodeFetches() {
        List<Boolean> onEventLoop = new CopyOnWriteArrayList<>();
        TopicReader reader = client.reader("t", new TopicReaderOptions());
        reader.handler(
                entry -> {
                    reader.pause();
                    onEventLoop.add(Context.isOnEventLoopThread());
                    vertx.setTimer(1, timer -> vertx.executeBlocking(() -> reader.fetch(1)));
                });

        Awaitility.await().until(() -> onEventLoop.size() == 3);
        assertThat(onEventLoop).containsOnly(true);
    }

    @Test
    void handlersThatAreSetAfterTheEndStillGetTheOutcome() {
        Promise<Void> reported = Promise.promise();
        vertx.exceptionHandler(failure -> reported.tryComplete());
        TopicReader reader =
                client.reader("missing", new TopicReaderOptions()).handler(entry -> {});
        await(reported.future());
        Promise<Throwable> outcome = Promise.promise();

        reader.endHandler(end -> outcome.tryFail("ended normally"))
                .exceptionHandler(outcome::tryComplete);

        assertThat(await(outcome.future())).hasMessageContaining("unknown topic");
    }

    @Test
    void readerCanBeCollectedAndIterated() {
        var options = new TopicReaderOptions().setEndingAtEnd(true);

        assertThat(await(client.reader("t", options).collect(Collectors.counting()))).isEqualTo(3);
        assertThat(client.reader("t", options).blockingStream().toList()).hasSize(3);
        assertThatThrownBy(
                        () ->
                                await(
                                        client.reader("missing", options)
                                                .collect(Collectors.counting())))
                .hasMessageContaining("unknown topic");
    }

    @Test
    void undeployingSendsALingeringBatch() {
        var lingering = new TopicWriterOptions().setLingerMillis(600_000);
        String id =
                deploy(
                        new DeploymentOptions(),
                        () -> client.writer("t", lingering).write(Buffer.buffer("d")));

        await(vertx.undeploy(id));

        Awaitility.await().until(() -> await(client.fetch("t", 1, 3)).isPresent());
    }

    @Test
    @SuppressWarnings("NullAway") // The null is the invalid input under test.
    void writerStillWorksAfterANullPayload() {
        TopicWriter writer = client.writer("t");

        assertThatNullPointerException().isThrownBy(() -> writer.write(null));

        await(writer.write(Buffer.buffer("d")));
    }

    @Test
    void writerDrainsAfterItsQueueLimitWasLowered() {
        TopicWriter writer = client.writer("t", new TopicWriterOptions().setLingerMillis(600_000));
        var drains = new AtomicInteger();
        writer.drainHandler(drained -> drains.incrementAndGet());
        writer.write(Buffer.buffer("d"));

        assertThat(writer.setWriteQueueMaxSize(1).writeQueueFull()).isTrue();
        await(writer.end());

        Awaitility.await().until(() -> drains.get() == 2);
    }

    private boolean completesOnCaller(Supplier<Future<?>> call) {
        Promise<Boolean> onCaller = Promise.promise();
        deploy(new DeploymentOptions(), () -> observe(call.get(), onCaller));
        return await(onCaller.future());
    }

    private static void observe(Future<?> future, Promise<Boolean> onCaller) {
        Context caller = Vertx.currentContext();
        future.onComplete(result -> onCaller.complete(caller.equals(Vertx.currentContext())));
    }

    private String deploy(DeploymentOptions options, Runnable start) {
        Deployable verticle =
                context -> {
                    start.run();
                    return Future.succeededFuture();
                };
        return await(vertx.deployVerticle(verticle, options));
    }

    private WalrusClient connect(ScriptedServer server) {
        return WalrusClient.create(vertx, new WalrusClientOptions().setAddresses(server.address()));
    }
}
