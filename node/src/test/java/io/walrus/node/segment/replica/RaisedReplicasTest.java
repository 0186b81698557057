package io.walrus.node.segment.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.metadata.TopicMetadata;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.node.ThreeNodes;
import io.walrus.node.WalrusNode;
import java.nio.file.Path;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A segment with one replica ends as soon as more are wanted, long before the monitor runs. */
@Tag("slow")
final class RaisedReplicasTest {
    private static final int NEVER_MILLIS = 3_600_000;

    @TempDir private Path dir;

    @Test
    void topicAndItsGroupsHaveReplicasWhenTheNumberIsConfirmed() {
        try (ThreeNodes three =
                        ThreeNodes.start(
                                dir,
                                draft -> {
                                    draft.replicas = 1;
                                    draft.monitorMillis = NEVER_MILLIS;
                                });
                RawClient raw = three.connect(1)) {
            assertThat(raw.ask("REGISTER orders")).isEqualTo("OK");
            assertThat(raw.ask("REGISTER other")).isEqualTo("OK");
            assertThat(raw.ask("GROUPSET orders early 1 0 5 dead")).isEqualTo("OK");

            assertThat(raw.ask("REPLICAS orders 3")).isEqualTo("OK");
            assertThat(withOneReplica(three.node(1))).containsExactly("other");
            assertThat(raw.ask("GROUPSET orders late 1 0 5 dead")).isEqualTo("OK");
            assertThat(withOneReplica(three.node(1))).containsExactly("other");
            assertThat(raw.ask("PUT orders first")).isEqualTo("OK");

            assertThat(raw.ask("FACTOR 2")).isEqualTo("OK");
            assertThat(withOneReplica(three.node(1))).isEmpty();
        }
    }

    @Test
    void secondNodeBecomesAReplicaWhenItJoins() {
        try (NodeFixture one =
                        NodeFixture.start(
                                dir.resolve("1"), draft -> draft.monitorMillis = NEVER_MILLIS);
                RawClient raw = one.connect()) {
            assertThat(raw.ask("REGISTER orders")).isEqualTo("OK");
            assertThat(raw.ask("PUT orders first")).isEqualTo("OK");

            try (NodeFixture two =
                    NodeFixture.start(
                            dir.resolve("2"),
                            draft -> {
                                draft.nodeId = 2;
                                draft.join = List.of("127.0.0.1:" + one.node().raftPort());
                            })) {
                Awaitility.await().until(() -> withOneReplica(one.node()).isEmpty());
                assertThat(raw.ask("PUT orders second")).isEqualTo("OK");
                assertThat(raw.ask("GET orders")).isEqualTo("OK first");
                NodeFixture.await(NodeFixture.stopAtOnce(two.node()));
                NodeFixture.await(NodeFixture.stopAtOnce(one.node()));
            }
        }
    }

    private static List<String> withOneReplica(WalrusNode node) {
        return node.view().topics().values().stream()
                .filter(topic -> !topic.lastSegment().isReplicated())
                .map(TopicMetadata::name)
                .toList();
    }
}
