package io.walrus.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Deployable;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.wal.Wal;
import io.walrus.wal.WalOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** However a Vert.x application ends its node, the node hands over its topics first. */
@Tag("slow")
final class UndeployTest {

    private static final int TOPICS = 6;

    /** The ways to run a node in an application and to end it. */
    enum Ending {
        UNDEPLOY_NODE_VERTICLE,
        CLOSE_VERTX_WITH_NODE_VERTICLE,
        UNDEPLOY_VERTICLE_THAT_STARTED_THE_NODE,
        CLOSE_VERTX_WITH_PLAIN_NODE
    }

    @Test
    void nodeHandsOverItsTopicsHoweverItIsEnded(@TempDir Path dir) {
        try (ThreeNodes three = ThreeNodes.start(dir);
                RawClient client = three.connect(1)) {
            for (int topic = 0; topic < TOPICS; topic++) {
                assertThat(client.ask("REGISTER t" + topic)).isEqualTo("OK");
            }
            three.stop(3);
            for (Ending ending : Ending.values()) {
                Vertx vertx = Vertx.vertx();
                try {
                    Supplier<Future<Void>> end = start(ending, vertx, three.node(3).options());
                    List<String> led = giveTopicsToNodeThree(client);

                    NodeFixture.await(end.get());

                    // A failover would still be waiting for the lease to expire.
                    for (String topic : led) {
                        assertThat(leaderOf(client, topic)).as("%s", ending).isNotEqualTo(3);
                        assertThat(client.ask("PUT " + topic + " after")).isEqualTo("OK");
                    }
                    assertThat(vertx.deploymentIDs()).as("%s", ending).isEmpty();
                } finally {
                    NodeFixture.await(vertx.close());
                }
            }
        }
    }

    /** Starts the node, and returns the call that ends it. */
    private static Supplier<Future<Void>> start(Ending ending, Vertx vertx, NodeOptions options) {
        return switch (ending) {
            case UNDEPLOY_NODE_VERTICLE -> {
                String id = deploy(vertx, options);
                yield () -> vertx.undeploy(id);
            }
            case CLOSE_VERTX_WITH_NODE_VERTICLE -> {
                deploy(vertx, options);
                yield vertx::close;
            }
            case UNDEPLOY_VERTICLE_THAT_STARTED_THE_NODE -> {
                Deployable application = context -> WalrusNode.create(vertx, options).start();
                String id = NodeFixture.await(vertx.deployVerticle(application));
                yield () -> vertx.undeploy(id);
            }
            case CLOSE_VERTX_WITH_PLAIN_NODE -> {
                NodeFixture.await(WalrusNode.create(vertx, options).start());
                yield vertx::close;
            }
        };
    }

    private static String deploy(Vertx vertx, NodeOptions options) {
        var config =
                new JsonObject()
                        .put("nodeId", options.nodeId())
                        .put("dataDir", options.dataDir())
                        .put("clientPort", options.clientPort())
                        .put("raftPort", options.raftPort())
                        .put("join", new JsonArray(options.join()));
        return NodeFixture.await(
                vertx.deployVerticle("walrus:node", new DeploymentOptions().setConfig(config)));
    }

    /** Rolls the topics over until node 3 leads some, each with an entry in its open segment. */
    private static List<String> giveTopicsToNodeThree(RawClient client) {
        await().until(() -> client.ask("METRICS").contains("\"draining\":[]"));
        List<String> led = new ArrayList<>();
        await().until(
                        () -> {
                            for (int n = 0; n < TOPICS; n++) {
                                String topic = "t" + n;
                                client.ask("PUT " + topic + " before");
                                if (leaderOf(client, topic) == 3) {
                                    led.add(topic);
                                } else {
                                    client.ask("ROLL " + topic);
                                }
                            }
                            return !led.isEmpty();
                        });
        return led;
    }

    private static int leaderOf(RawClient client, String topic) {
        return new JsonObject(client.ask("STATE " + topic)).getInteger("leader_node");
    }

    @Test
    void secondStopCompletesOnlyWhenTheDirectoryIsFree(@TempDir Path dir) {
        try (NodeFixture first = NodeFixture.start(dir)) {
            Future<Void> stopping = first.node().stop();
            NodeFixture.await(first.node().stop());

            Wal.open(WalOptions.in(dir.resolve("log"))).close();
            NodeFixture.await(stopping);
        }
    }

    @Test
    void closingVertxWhileTheNodeWaitsForItsClusterFreesTheDirectory(@TempDir Path dir)
            throws IOException {
        Vertx vertx = Vertx.vertx();
        try (var silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            NodeOptions options =
                    NodeOptions.DEFAULTS.with(
                            draft -> {
                                draft.nodeId = 2;
                                draft.dataDir = dir.toString();
                                draft.clientPort = 0;
                                draft.raftPort = 0;
                                draft.join = List.of("127.0.0.1:" + silent.getLocalPort());
                            });
            Future<WalrusNode> starting = WalrusNode.create(vertx, options).start();
            silent.accept().close();

            NodeFixture.await(vertx.close());

            assertThat(starting.succeeded()).isFalse();
            Wal.open(WalOptions.in(dir.resolve("log"))).close();
        }
    }
}
