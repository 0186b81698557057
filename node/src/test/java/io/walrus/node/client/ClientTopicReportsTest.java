package io.walrus.node.client;

import static io.walrus.node.NodeFixture.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.client.WalrusClient;
import io.walrus.node.NodeFixture;
import io.walrus.node.RawClient;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Retention;
import io.walrus.report.Excess;
import io.walrus.report.GroupReport;
import io.walrus.report.TopicState;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Java client returns the reports about a topic and its groups as records. */
final class ClientTopicReportsTest {

    @Test
    void reportsDescribeATopicItsExcessAndItsGroup(@TempDir Path dir) {
        try (NodeFixture node = NodeFixture.start(dir);
                RawClient wire = node.connect()) {
            WalrusClient client = node.node().client();
            assertThatThrownBy(() -> await(client.topicState("t")))
                    .hasMessageContaining("NO_TOPIC");
            List.of("REGISTER t", "PUT t a", "PUT t b", "ROLL t", "PUT t c").forEach(wire::ask);

            TopicState state = await(client.topicState("t"));
            assertThat(state.sealedSegments()).isEqualTo(Map.of(1, 2L));
            assertThat(state.openSegmentEntries()).hasValue(1);

            assertThat(await(client.usage("t")).segments()).containsOnlyKeys(1, 2);
            assertThat(await(client.entryCount("t", 1, 9)).entries()).isEqualTo(2);
            assertThat(await(client.partitionStatus("t")).stable()).isEqualTo(3);
            assertThat(await(client.transactionList()).transactions()).isEmpty();
            assertThat(await(client.preview(new RecordCommand.Trim("t", 1))).counts().entries())
                    .isOne();

            Excess excess = await(client.retentionExcess("t", new Retention(0, 0, 1, false)));
            assertThat(excess.entries()).isEqualTo(2);
            assertThat(excess.keptEntries()).isOne();

            assertThatThrownBy(() -> await(client.group("t", "g").report()))
                    .hasMessageContaining("NO_GROUP");
            wire.ask("GROUPSET t g 1 1 5 dead");
            GroupReport group = await(client.group("t", "g").report());
            assertThat(group.waiting()).isEqualTo(2);
            assertThat(group.topicId()).isEqualTo(state.topicId());
            assertThat(group.startOffset()).isOne();
            assertThat(group.lastTakeMillis()).isNull();
        }
    }
}
