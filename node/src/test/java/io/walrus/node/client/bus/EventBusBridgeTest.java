package io.walrus.node.client.bus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.vertx.core.DeploymentOptions;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.client.GroupWorkerOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.bus.DurableEventBus;
import io.walrus.client.bus.DurableEventBusOptions;
import io.walrus.client.bus.EventBusBridge;
import io.walrus.client.bus.EventBusBridgeOptions;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Code that knows only the Vert.x event bus sends and gets durable messages. */
@Tag("slow")
class EventBusBridgeTest {

    private static final JsonObject OPTIONS =
            new JsonObject()
                    .put("toTopics", new JsonObject().put("orders.new", "orders"))
                    .put("fromTopics", new JsonObject().put("orders", "orders.pack"));

    @TempDir private Path dir;
    private final Vertx vertx = Vertx.vertx();
    private final Queue<String> seen = new ConcurrentLinkedQueue<>();
    private NodeFixture node;
    private DurableEventBus bus;

    @BeforeEach
    void startNode() {
        node = NodeFixture.start(dir);
        var options =
                new DurableEventBusOptions().setWorker(new GroupWorkerOptions().setDelayMillis(1));
        bus = DurableEventBus.create(vertx, node.node().client(), options);
    }

    @AfterEach
    void stopNode() {
        node.close();
        NodeFixture.await(vertx.close());
    }

    @Test
    void messagesGoThroughATopicAndWaitForAConsumer() {
        EventBusBridge bridge = NodeFixture.await(bus.bridge(new EventBusBridgeOptions(OPTIONS)));
        var headers = new DeliveryOptions().addHeader("tenant", "north");
        NodeFixture.await(vertx.eventBus().request("orders.new", "sent", headers));
        vertx.eventBus().publish("orders.new", "published", headers);
        await().until(() -> stored() == 2);

        vertx.eventBus()
                .<String>consumer(
                        "orders.pack",
                        message -> {
                            seen.add(message.body() + " " + message.headers().get("tenant"));
                            if (message.isSend()) {
                                message.reply("packed");
                            }
                        });

        await().until(() -> seen.size() == 2);
        assertThat(seen).containsExactlyInAnyOrder("sent north", "published north");
        NodeFixture.await(bridge.close());
        assertThat(state("taken") + state("waiting")).isZero();
    }

    @Test
    void failureBringsTheMessageAgain() {
        NodeFixture.await(bus.bridge(new EventBusBridgeOptions(OPTIONS)));
        vertx.eventBus()
                .<String>consumer(
                        "orders.pack",
                        message -> {
                            seen.add(message.body());
                            if (seen.size() == 1) {
                                message.fail(3, "no eggs");
                            } else {
                                message.reply("packed");
                            }
                        });

        NodeFixture.await(bus.send("orders", "eggs"));

        await().until(() -> seen.size() == 2);
        assertThat(seen).containsExactly("eggs", "eggs");
    }

    @Test
    void closedBridgeGivesBackWhatFoundNoConsumer() {
        EventBusBridge bridge = NodeFixture.await(bus.bridge(new EventBusBridgeOptions(OPTIONS)));
        NodeFixture.await(bus.send("orders", "eggs"));
        await().until(() -> state("taken") == 1);

        NodeFixture.await(bridge.close());

        assertThat(state("taken")).isZero();
        assertThat(state("waiting")).isEqualTo(1);
    }

    @Test
    void messageThatIsNotStoredIsReported() {
        var address = "127.0.0.1:" + node.node().clientPort();
        var client = WalrusClient.create(vertx, new WalrusClientOptions().setAddresses(address));
        var other = DurableEventBus.create(vertx, client, new DurableEventBusOptions());
        NodeFixture.await(other.bridge(new EventBusBridgeOptions(OPTIONS)));
        NodeFixture.await(client.close());
        vertx.exceptionHandler(failure -> seen.add(failure.getMessage()));

        assertThatThrownBy(() -> NodeFixture.await(vertx.eventBus().request("orders.new", "eggs")))
                .hasMessageContaining("closed");
        assertThat(seen).isEmpty();
        vertx.eventBus().send("orders.new", "eggs");

        await().until(() -> !seen.isEmpty());
        assertThat(seen.remove())
                .contains("could not store a message to orders.new")
                .contains("closed");
    }

    @Test
    void wrongOptionsAreRefused() {
        var round = new EventBusBridgeOptions().addToTopic("a", "b").addFromTopic("c", "a");
        assertThatThrownBy(() -> bus.bridge(round)).hasMessageContaining("loop forever");
        assertThatThrownBy(() -> new EventBusBridgeOptions(new JsonObject().put("topics", 1)))
                .hasMessageContaining("unknown bridge option");
        assertThatThrownBy(() -> new EventBusBridgeOptions(new JsonObject().put("toTopics", 1)))
                .hasMessageContaining("must be an object");
    }

    @Test
    void verticleBridgesByConfigurationAndUndeployingUsesUpNoDelivery() {
        try (RawClient wire = node.connect()) {
            wire.ask("REGISTER orders");
            assertThat(wire.ask("GROUPSET orders workers 1 0 1 dead")).isEqualTo("OK");
        }
        var client =
                JsonObject.of("addresses", JsonArray.of("127.0.0.1:" + node.node().clientPort()));
        var options = new DeploymentOptions().setConfig(OPTIONS.copy().put("client", client));
        String name = "io.walrus.client.bus.EventBusBridgeVerticle";
        String id = NodeFixture.await(vertx.deployVerticle(name, options));
        NodeFixture.await(vertx.eventBus().request("orders.new", "sent"));
        await().until(() -> state("taken") == 1);

        NodeFixture.await(vertx.undeploy(id));
        vertx.eventBus()
                .<String>consumer(
                        "orders.pack",
                        message -> {
                            seen.add(message.body());
                            message.reply("packed");
                        });
        id = NodeFixture.await(vertx.deployVerticle(name, options));

        await().until(() -> seen.contains("sent"));
        NodeFixture.await(vertx.undeploy(id));
        assertThatThrownBy(() -> NodeFixture.await(vertx.eventBus().request("orders.new", "late")))
                .hasMessageContaining("No handlers");
    }

    private long stored() {
        return NodeFixture.await(node.node().client().end("orders")).offset();
    }

    private long state(String key) {
        return NodeFixture.await(
                        node.node().client().group("orders", DurableEventBus.WORKERS).state())
                .getLong(key);
    }
}
