package io.walrus.node;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Context;
import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.WalrusClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An embedded node reports whether it is ready and has caught up. */
final class ReadinessTest {

    private static final Duration LONG = Duration.ofHours(1);

    @TempDir private Path dir;
    private final Vertx vertx = Vertx.vertx();

    @AfterEach
    void closeVertx() {
        await(vertx.close());
    }

    @Test
    void deployedNodeWithoutPortsAnswersOnTheCallersContext() {
        await(vertx.deployVerticle("walrus:node", new DeploymentOptions().setConfig(config())));
        WalrusNode node = WalrusNode.deployed(vertx, 1).orElseThrow();

        Deployable probe =
                context ->
                        node.awaitReady(LONG)
                                .expecting(ready -> isOn(context))
                                .compose(ready -> node.readiness())
                                .expecting(answer -> isOn(context));
        await(vertx.deployVerticle(probe));

        NodeReadiness answer = await(node.readiness());
        assertThat(answer.isReady()).isTrue();
        assertThat(answer.reason()).isEmpty();
        assertThat(answer.toString()).startsWith("Node 1 is ready");
    }

    @Test
    void nodeIsNotReadyBeforeItsStartOrAfterItsStop() {
        WalrusNode node = newNode();
        assertThat(await(node.readiness()).reason()).contains("it has not finished starting");
        Future<Void> ready = node.awaitReady(LONG);

        await(node.start());
        await(ready);
        Future<Void> stopping = node.stop();

        assertThat(await(node.readiness()).isReady()).isFalse();
        await(stopping);
        await(vertx.close());
        assertThat(await(node.readiness()).reason()).contains("it is stopping or has stopped");
        assertThat(node.awaitReady(LONG).cause()).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void waitFailsWithTheReasonWhenItsTimeIsUp() {
        assertThatThrownBy(() -> await(newNode().awaitReady(Duration.ofMillis(1))))
                .cause()
                .isInstanceOf(TimeoutException.class)
                .hasMessageStartingWith("Waited 1 ms. Node 1 is not ready: ");
    }

    @Test
    void waitFailsWhenTheNodeStops() {
        WalrusNode node = newNode();
        Future<Void> ready = node.awaitReady(Duration.ofSeconds(Long.MAX_VALUE));

        await(node.stop());

        assertThatThrownBy(() -> await(ready))
                .hasMessage("Node 1 is not ready: it is stopping or has stopped.");
    }

    @Test
    void timeoutMustBePositive() {
        assertThatThrownBy(() -> newNode().awaitReady(Duration.ZERO))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("the timeout must be positive, got PT0S");
    }

    @Test
    @Tag("slow")
    void restartedNodeIsReadyOnlyOnceItHasTheSegmentsThatItMissed() {
        var diskFree = new CompletableFuture<Void>();
        try (ThreeNodes three = ThreeNodes.start(dir, draft -> draft.segmentEntriesMax = 2)) {
            await(three.node(1).awaitReady(LONG));
            three.stop(3);
            WalrusClient client = three.node(1).client();
            await(client.register("orders"));
            for (int i = 0; i < 7; i++) {
                await(client.put("orders", Buffer.buffer("tea")));
            }
            Future<Void> ready;
            try {
                occupyStorage(three.node(1), diskFree);
                occupyStorage(three.node(2), diskFree);
                three.startAgain(3);
                ready = three.node(3).awaitReady(LONG);

                assertThatThrownBy(() -> await(three.node(3).awaitReady(Duration.ofMillis(200))))
                        .hasCauseInstanceOf(TimeoutException.class);
                Awaitility.await()
                        .until(
                                () -> await(three.node(3).readiness()).reason().orElseThrow(),
                                reason -> reason.startsWith("it has not caught up, because "));
                await(three.node(1).awaitReady(LONG));
                assertThat(ready.isComplete()).isFalse();
            } finally {
                diskFree.complete(null);
            }

            await(ready);

            assertThat(three.node(3).view().topic("orders").orElseThrow().segments().subList(0, 3))
                    .allSatisfy(segment -> assertThat(segment.replicas()).contains(3));
        }
    }

    /** Keeps the node from reading the segments that another one has to copy. */
    private static void occupyStorage(WalrusNode node, CompletableFuture<Void> until) {
        for (int i = 0; i < node.options().storageWorkers(); i++) {
            node.store().offload(until::join);
        }
    }

    private static boolean isOn(Context context) {
        return context.equals(Vertx.currentContext());
    }

    private WalrusNode newNode() {
        return WalrusNode.create(vertx, NodeOptions.fromJson(config().encode()));
    }

    private JsonObject config() {
        return JsonObject.of("dataDir", dir.toString(), "clientPort", -1, "raftPort", 0);
    }
}
