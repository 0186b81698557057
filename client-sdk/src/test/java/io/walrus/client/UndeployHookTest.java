package io.walrus.client;

import static io.walrus.scripted.ScriptedServer.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.VerticleBase;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Reply;
import io.walrus.scripted.ClosedPort;
import io.walrus.scripted.ScriptedServer;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class UndeployHookTest {

    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void closeVertx() {
        await(vertx.close());
    }

    @Test
    void aClientEndsWithTheVerticleThatCreatedIt() {
        ScriptedServer server = ScriptedServer.start(vertx, (conversation, request) -> {});
        AtomicReference<WalrusClient> created = new AtomicReference<>();
        VerticleBase owner =
                new VerticleBase() {
                    @Override
                    public Future<?> start() throws Exception {
                        created.set(
                                WalrusClient.create(
                                        vertx,
                                        new WalrusClientOptions()
                                                .setStoredOnce(false)
                                                .setAddresses(server.address())));
                        return super.start();
                    }
                };
        String id = await(vertx.deployVerticle(owner));
        Future<Void> unanswered = created.get().put("t", Buffer.buffer("x"));
        Future<Boolean> waiting = created.get().waitFor("t", new Place(1, 0), 60_000);
        Awaitility.await()
                .atMost(Duration.ofSeconds(30))
                .until(() -> server.received().size() == 2);

        await(vertx.undeploy(id));

        assertThat(failureOf(unanswered).mayHaveHappened()).isTrue();
        assertThat(failureOf(waiting)).isNotNull();
        assertThat(failureOf(created.get().put("t", Buffer.buffer("x"))).kind())
                .isEqualTo(WalrusClientException.Kind.CLOSED);
        await(created.get().close());
    }

    @Test
    void aClientWaitsForEntriesAlsoWhenTheVerticleThatDidSoBeforeHasEnded() {
        ScriptedServer server = ScriptedServer.answering(vertx, request -> Reply.ok());
        WalrusClient client =
                WalrusClient.create(
                        vertx, new WalrusClientOptions().setAddresses(server.address()));
        VerticleBase user =
                new VerticleBase() {
                    @Override
                    public Future<?> start() {
                        return client.waitFor("t", Place.FIRST, 1_000);
                    }
                };
        await(vertx.undeploy(await(vertx.deployVerticle(user))));

        assertThat(await(client.waitFor("t", Place.FIRST, 1_000))).isTrue();
    }

    @Test
    void closeCompletesAfterVertxHasDroppedTheNetClient() throws IOException {
        WalrusClient client = clientOfAnEndedVerticle();
        failureOf(client.register("t"));

        System.gc();

        await(client.close());
    }

    @Test
    void aRequestIsTriedAfterVertxHasDroppedTheNetClient() throws IOException {
        WalrusClient client = clientOfAnEndedVerticle();
        failureOf(client.register("t"));

        System.gc();

        assertThat(failureOf(client.register("t"))).hasRootCauseInstanceOf(ConnectException.class);
    }

    /** Only a verticle or an open connection keeps a NetClient alive, and this one has neither. */
    private WalrusClient clientOfAnEndedVerticle() throws IOException {
        Promise<Context> ended = Promise.promise();
        Deployable owner =
                context -> {
                    ended.complete(context);
                    return Future.succeededFuture();
                };
        await(vertx.undeploy(await(vertx.deployVerticle(owner))));
        var options =
                new WalrusClientOptions()
                        .setStoredOnce(false)
                        .setConnectRoundsMax(2)
                        // A time-out would hide a hang.
                        .setRequestTimeoutMillis(600_000)
                        .setAddresses("127.0.0.1:" + ClosedPort.next());
        Promise<WalrusClient> created = Promise.promise();
        await(ended.future())
                .runOnContext(turn -> created.complete(WalrusClient.create(vertx, options)));
        return await(created.future());
    }

    @Test
    void aClosedClientRefusesAlsoAfterVertxHasClosed() {
        WalrusClient client =
                WalrusClient.create(
                        vertx,
                        new WalrusClientOptions().setStoredOnce(false).setAddresses("127.0.0.1:1"));
        await(client.close());
        await(vertx.close());

        assertThat(failureOf(client.register("t")).kind())
                .isEqualTo(WalrusClientException.Kind.CLOSED);
    }

    @Test
    void closedClientDoesNotDelayTheUndeployment() {
        WalrusClient client =
                WalrusClient.create(vertx, new WalrusClientOptions().setAddresses("127.0.0.1:1"));
        await(client.close());
        await(client.close());
    }

    private static WalrusClientException failureOf(Future<?> future) {
        return catchThrowableOfType(WalrusClientException.class, () -> await(future));
    }
}
