package io.walrus.node.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.NodeMetadata;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.node.security.PeerToken;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a node reports about itself on the client port. */
final class PeerHelloTest {

    @Test
    void onlyNodesOfTheClusterLearnTheStore(@TempDir Path dir) throws Exception {
        try (var fixture = NodeFixture.start(dir);
                RawClient client = fixture.connect()) {
            ClusterMetadata view = fixture.node().view();
            NodeMetadata self = view.node(1).orElseThrow();

            assertThat(client.ask("AUTH " + PeerToken.of("another cluster", "")))
                    .startsWith("ERR UNAUTHORIZED");
            assertThat(client.ask("HELLO")).doesNotContain(self.storeId());

            assertThat(client.ask("AUTH " + PeerToken.of(view.clusterId(), ""))).isEqualTo("OK");
            var hello = new JsonObject(client.ask("HELLO"));
            assertThat(Peer.of(self).mismatch(hello)).isEmpty();
            assertThat(new Peer(1, "an earlier store", "").mismatch(hello)).isPresent();
        }
    }
}
