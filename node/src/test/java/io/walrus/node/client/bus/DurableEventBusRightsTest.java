package io.walrus.node.client.bus;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.client.bus.DurableEventBus;
import io.walrus.client.bus.DurableEventBusOptions;
import io.walrus.node.NodeFixture;
import io.walrus.node.security.access.NewToken;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Who may only write can send, and who may only read can consume. */
class DurableEventBusRightsTest {

    private static final NewToken READER =
            NewToken.of("reader", List.of("*"), List.of(), List.of());
    private static final NewToken WRITER =
            NewToken.of("writer", List.of(), List.of("*"), List.of());

    @TempDir private Path dir;
    private final Vertx vertx = Vertx.vertx();
    private NodeFixture node;

    @BeforeEach
    void startNode() throws IOException {
        Path tokens = dir.resolve("tokens.json");
        Files.writeString(tokens, "{\"tokens\": [" + READER.entry() + "," + WRITER.entry() + "]}");
        node =
                NodeFixture.start(
                        dir.resolve("node"),
                        draft -> {
                            draft.tokensFile = tokens.toString();
                            draft.clusterSecret = "s";
                        });
    }

    @AfterEach
    void stopNode() {
        NodeFixture.await(vertx.close());
        node.close();
    }

    @Test
    void writerSendsAndReaderConsumesWhatAnAdministratorHasCreated() {
        WalrusClient administrator = node.node().client();
        NodeFixture.await(administrator.register("orders"));
        NodeFixture.await(
                administrator
                        .group("orders", DurableEventBus.WORKERS)
                        .create(new TopicGroupOptions()));

        NodeFixture.await(busOf(WRITER).send("orders", "eggs"));
        Promise<String> seen = Promise.promise();
        NodeFixture.await(
                busOf(READER)
                        .<String>consumer(
                                "orders",
                                message -> {
                                    seen.complete(message.body());
                                    return Future.succeededFuture();
                                }));

        NodeFixture.await(seen.future());
    }

    @Test
    void whatNobodyHasCreatedIsReported() {
        assertThatThrownBy(() -> NodeFixture.await(busOf(WRITER).send("orders", "eggs")))
                .hasMessageContaining("unknown topic");
        assertThatThrownBy(
                        () ->
                                NodeFixture.await(
                                        busOf(READER)
                                                .consumer(
                                                        "orders",
                                                        message -> Future.succeededFuture())))
                .hasMessageContaining("unknown topic");
    }

    private DurableEventBus busOf(NewToken token) {
        var options =
                new WalrusClientOptions()
                        .setAddresses("127.0.0.1:" + node.node().clientPort())
                        .setToken(token.token());
        return DurableEventBus.create(
                vertx, WalrusClient.create(vertx, options), new DurableEventBusOptions());
    }
}
