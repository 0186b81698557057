package io.walrus.client;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.internal.VertxShutdown;
import io.walrus.protocol.Reply;
import io.walrus.scripted.ScriptedServer;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** While Vert.x closes, a client stays open for the verticles that are still stopping. */
final class ClosingVertxTest {

    private static final int NEVER_MILLIS = 3_600_000;

    private final Vertx vertx = Vertx.vertx();
    private final Vertx remote = Vertx.vertx();
    private final ScriptedServer answering =
            ScriptedServer.answering(remote, request -> Reply.ok());
    private final ScriptedServer silent =
            ScriptedServer.start(remote, (conversation, request) -> {});

    @BeforeEach
    void waitWithoutLimit() {
        limitWait(NEVER_MILLIS);
    }

    @AfterEach
    void closeVertx() {
        await(remote.close());
        await(vertx.close());
    }

    @Test
    void clientConnectsForAStopMethodAndClosesAfterIt() {
        WalrusClient client = connect(answering);
        var answered = new CompletableFuture<Void>();
        await(deploy(Future::succeededFuture, () -> put(client).onSuccess(answered::complete)));

        await(vertx.close());

        assertThat(answered).isCompleted();
        assertClosed(put(client));
    }

    @Test
    void clientClosesAtTheLimitAlthoughAVerticleIsStillStopping() {
        limitWait(1);
        Future<Void> unanswered = sendUnanswered(connect(silent));
        await(deploy(Future::succeededFuture, unanswered::otherwiseEmpty));

        await(vertx.close());

        assertThat(unanswered.cause()).isInstanceOf(WalrusClientException.class);
    }

    @Test
    void verticleKeepsItsOwnClientBeyondTheLimit() {
        limitWait(1);
        var own = new CompletableFuture<WalrusClient>();
        var answered = new CompletableFuture<Void>();
        Future<Void> limitPassed = VertxShutdown.of(vertx.getOrCreateContext()).clientsClosed();
        await(
                deploy(
                        () -> Future.succeededFuture(own.complete(connect(answering))),
                        () ->
                                limitPassed
                                        .compose(late -> put(own.join()))
                                        .onSuccess(answered::complete)));

        await(vertx.close());

        assertThat(answered).isCompleted();
    }

    /** Vert.x cancels a verticle's timers when it has stopped. */
    @Test
    void requestTimesOutAfterTheVerticleThatCreatedItsClientHasStopped() {
        var options = optionsFor(silent).setRequestTimeoutMillis(1_000);
        var created = new CompletableFuture<WalrusClient>();
        await(
                deploy(
                        () ->
                                Future.succeededFuture(
                                        created.complete(WalrusClient.create(vertx, options))),
                        Future::succeededFuture));
        Future<Void> unanswered = sendUnanswered(created.join());
        await(deploy(Future::succeededFuture, unanswered::otherwiseEmpty));

        await(vertx.close());

        assertThat(unanswered.cause()).hasMessageContaining("timed out waiting for a reply");
    }

    /** Vert.x never stops the parent then. */
    @Test
    void clientClosesAlthoughTheStopMethodOfAChildFails() {
        WalrusClient client = connect(answering);
        await(put(client));
        Supplier<Future<?>> deployChild =
                () -> deploy(Future::succeededFuture, () -> Future.failedFuture("cannot stop"));
        await(deploy(deployChild, Future::succeededFuture));

        await(vertx.close());

        assertClosed(put(client));
    }

    @Test
    void explicitCloseInAStopMethodDoesNotWaitForTheVerticles() {
        WalrusClient client = connect(answering);
        await(put(client));
        await(deploy(Future::succeededFuture, client::close));

        await(vertx.close());

        assertClosed(put(client));
    }

    private void limitWait(long millis) {
        VertxShutdown.of(vertx.getOrCreateContext()).setWaitMillisMax(millis);
    }

    private WalrusClient connect(ScriptedServer server) {
        return WalrusClient.create(vertx, optionsFor(server));
    }

    private static WalrusClientOptions optionsFor(ScriptedServer server) {
        return new WalrusClientOptions()
                .setStoredOnce(false)
                .setRequestTimeoutMillis(NEVER_MILLIS)
                .setAddresses(server.address());
    }

    private static Future<Void> put(WalrusClient client) {
        return client.put("orders", Buffer.buffer("tea"));
    }

    private Future<Void> sendUnanswered(WalrusClient client) {
        Future<Void> unanswered = put(client);
        Awaitility.await().until(() -> !silent.received().isEmpty());
        return unanswered;
    }

    private static void assertClosed(Future<?> request) {
        assertThat(request.cause())
                .isInstanceOfSatisfying(
                        WalrusClientException.class,
                        failure ->
                                assertThat(failure.kind())
                                        .isEqualTo(WalrusClientException.Kind.CLOSED));
    }

    private Future<String> deploy(Supplier<Future<?>> start, Supplier<Future<?>> stop) {
        return vertx.deployVerticle(
                new Deployable() {
                    @Override
                    public Future<?> deploy(Context context) {
                        return start.get();
                    }

                    @Override
                    public Future<?> undeploy(Context context) {
                        return stop.get();
                    }
                });
    }
}
