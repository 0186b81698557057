package io.walrus.node.adapter.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.walrus.metadata.raft.RaftMetadata;
import io.walrus.node.Folders;
import io.walrus.node.NodeFixture;
import io.walrus.node.NodeOptions;
import io.walrus.node.RawClient;
import io.walrus.node.WalrusNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes that share one {@code join} list and {@code bootstrap} create exactly one cluster. */
@Tag("slow")
class BootstrapTest {

    private final Vertx vertx = Vertx.vertx();
    private final List<WalrusNode> nodes = new ArrayList<>();

    @TempDir private Path dir;

    @AfterEach
    void stop() {
        nodes.forEach(node -> NodeFixture.await(NodeFixture.stopAtOnce(node)));
        NodeFixture.await(vertx.close());
    }

    @Test
    void newNodesFormOneClusterWhichNodeOneRejoinsAfterLosingItsDirectory() throws IOException {
        List<Integer> ports = List.of(freePort(), freePort(), freePort());
        List<WalrusNode> three =
                List.of(
                        node(1, ports.get(0), ports),
                        node(2, ports.get(1), ports),
                        node(3, ports.get(2), ports));
        NodeFixture.await(Future.all(three.stream().map(WalrusNode::start).toList()));
        try (RawClient client = RawClient.connect(three.get(2).clientPort())) {
            assertThat(client.ask("REGISTER orders")).isEqualTo("OK");
        }

        NodeFixture.await(NodeFixture.stopAtOnce(three.get(0)));
        Folders.delete(dir.resolve("node1"));
        WalrusNode replacement = NodeFixture.await(node(1, ports.get(0), ports).start());

        try (RawClient client = RawClient.connect(replacement.clientPort())) {
            assertThat(client.ask("STATE orders")).contains("current_segment");
        }
    }

    @Test
    void nodeOneCreatesNoClusterWhileAnotherNodeGivesNoAnswer() throws IOException {
        try (var silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            silent.setSoTimeout(60_000);
            int one = freePort();
            int two = freePort();
            Future<WalrusNode> second = node(2, two, List.of(one)).start();
            Future<WalrusNode> first =
                    node(1, one, List.of(one, two, silent.getLocalPort())).start();

            for (int round = 0; round < 8; round++) {
                silent.accept().close();
            }

            assertThat(first.isComplete()).isFalse();
            assertThat(second.isComplete()).isFalse();
            assertThat(dir.resolve("node1/metadata/identity.json")).doesNotExist();
        }
    }

    private WalrusNode node(int id, int raftPort, List<Integer> join) {
        NodeOptions options =
                NodeOptions.DEFAULTS.with(
                        draft -> {
                            draft.nodeId = id;
                            draft.dataDir = dir.resolve("node" + id).toString();
                            draft.clientPort = 0;
                            draft.raftPort = raftPort;
                            draft.join = join.stream().map(port -> "127.0.0.1:" + port).toList();
                            draft.bootstrap = true;
                        });
        WalrusNode node = WalrusNode.create(vertx, options);
        nodes.add(node);
        return node;
    }

    private static int freePort() throws IOException {
        return RaftMetadata.freePort("127.0.0.1");
    }
}
