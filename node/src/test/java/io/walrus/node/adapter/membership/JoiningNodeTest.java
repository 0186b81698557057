package io.walrus.node.adapter.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.walrus.client.WalrusClient;
import io.walrus.client.WalrusClientOptions;
import io.walrus.metadata.raft.RaftMetadata;
import io.walrus.node.NodeFixture;
import io.walrus.node.NodeOptions;
import io.walrus.node.WalrusNode;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node that is not in its cluster yet, at a port that clients know. */
class JoiningNodeTest {

    private final Vertx vertx = Vertx.vertx();

    @TempDir private Path dir;

    @AfterEach
    void closeVertx() {
        NodeFixture.await(vertx.close());
    }

    @Test
    void clientsAreRefusedUntilItCanAnswerAndGoOnToTheNextAddress() throws IOException {
        int port = RaftMetadata.freePort("127.0.0.1");
        WalrusNode joining = WalrusNode.create(vertx, joiningNobody(port));
        Future<WalrusNode> start = joining.start();
        try (NodeFixture healthy = NodeFixture.start(dir.resolve("healthy"))) {
            // The HTTP port opens before the node asks to be let in.
            await().until(() -> joining.httpPort() > 0);

            assertThatThrownBy(() -> new Socket(InetAddress.getLoopbackAddress(), port).close())
                    .isInstanceOf(ConnectException.class);
            var both =
                    new WalrusClientOptions()
                            .setAddresses(
                                    List.of(
                                            "127.0.0.1:" + port,
                                            "127.0.0.1:" + healthy.node().clientPort()));
            WalrusClient client = WalrusClient.create(vertx, both);
            NodeFixture.await(client.register("events"));
            assertThat(start.isComplete()).isFalse();
            NodeFixture.await(client.close());
        } finally {
            NodeFixture.await(joining.stop());
        }
    }

    private NodeOptions joiningNobody(int clientPort) throws IOException {
        String nobody = "127.0.0.1:" + RaftMetadata.freePort("127.0.0.1");
        return NodeOptions.DEFAULTS.with(
                draft -> {
                    draft.nodeId = 2;
                    draft.dataDir = dir.resolve("joining").toString();
                    draft.clientPort = clientPort;
                    draft.httpPort = 0;
                    draft.raftPort = 0;
                    draft.join = List.of(nobody);
                });
    }
}
