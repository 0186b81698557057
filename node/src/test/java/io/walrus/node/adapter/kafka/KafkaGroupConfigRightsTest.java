package io.walrus.node.adapter.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.node.NodeFixture;
import io.walrus.node.security.access.NewToken;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The rights on a group's configs follow from the topics in which it has offsets. */
@Tag("slow")
final class KafkaGroupConfigRightsTest {

    private static final NewToken ROOT = NewToken.of("root", List.of("*"), List.of(), List.of("*"));
    private static final NewToken READER =
            NewToken.of("reader", List.of("orders"), List.of(), List.of());
    private static final NewToken OTHER =
            NewToken.of("other", List.of(), List.of(), List.of("payments"));
    private static final ConfigResource GROUP =
            new ConfigResource(ConfigResource.Type.GROUP, "billing");
    private static final ConfigEntry SESSION =
            new ConfigEntry("consumer.session.timeout.ms", "50000");

    @Test
    void readerSeesTheConfigsAndOnlyAnAdminChangesThem(@TempDir Path dir) throws Exception {
        Path tokens = dir.resolve("tokens.json");
        Files.writeString(
                tokens,
                "{\"tokens\": [%s, %s, %s]}"
                        .formatted(ROOT.entry(), READER.entry(), OTHER.entry()));
        Map<ConfigResource, Collection<AlterConfigOp>> change =
                Map.of(GROUP, List.of(new AlterConfigOp(SESSION, AlterConfigOp.OpType.SET)));
        try (NodeFixture node =
                        NodeFixture.start(
                                dir.resolve("node"),
                                draft -> {
                                    draft.kafkaPort = 0;
                                    draft.tokensFile = tokens.toString();
                                    draft.clusterSecret = "secret";
                                });
                Admin root = admin(node, ROOT);
                Admin reader = admin(node, READER);
                Admin other = admin(node, OTHER)) {
            root.createTopics(List.of(new NewTopic("orders", 1, (short) 1))).all().get();
            root.alterConsumerGroupOffsets(
                            GROUP.name(),
                            Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(0)))
                    .all()
                    .get();

            root.incrementalAlterConfigs(change).all().get();

            assertThat(reader.describeConfigs(List.of(GROUP)).all().get().values())
                    .extracting(config -> config.get(SESSION.name()).value())
                    .containsExactly(SESSION.value());
            assertThatThrownBy(() -> reader.incrementalAlterConfigs(change).all().get())
                    .hasCauseInstanceOf(GroupAuthorizationException.class);
            assertThatThrownBy(() -> other.describeConfigs(List.of(GROUP)).all().get())
                    .hasCauseInstanceOf(GroupAuthorizationException.class);
            assertThatThrownBy(
                            () ->
                                    other.listConfigResources(
                                                    Set.of(), new ListConfigResourcesOptions())
                                            .all()
                                            .get())
                    .hasCauseInstanceOf(ClusterAuthorizationException.class);
        }
    }

    static Admin admin(NodeFixture node, NewToken token) {
        return Admin.create(
                Map.of(
                        "bootstrap.servers",
                        node.node().kafkaBootstrapServers(),
                        "security.protocol",
                        "SASL_PLAINTEXT",
                        "sasl.mechanism",
                        "PLAIN",
                        "sasl.jaas.config",
                        "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"any\" password=\"%s\";"
                                .formatted(token.token())));
    }
}
