package io.walrus.node.adapter.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.walrus.node.NodeFixture;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Tag("slow")
final class KafkaConfigsAtStartTest {

    @TempDir private Path dir;

    @Test
    void nodeLogsTheStoredConfigsWithoutEffectOfItsFirstTopics() throws Exception {
        List<NewTopic> topics =
                IntStream.range(0, 12)
                        .mapToObj(i -> new NewTopic("t" + i, 2, (short) 1))
                        .map(
                                topic ->
                                        topic.configs(
                                                Map.of(
                                                        "flush.ms",
                                                        "5",
                                                        "remote.storage.enable",
                                                        "true",
                                                        "local.retention.ms",
                                                        "1")))
                        .toList();
        try (NodeFixture node = start();
                Admin admin =
                        Admin.create(
                                Map.of("bootstrap.servers", node.node().kafkaBootstrapServers()))) {
            admin.createTopics(topics).all().get();
        }
        var lines = new ListAppender<ILoggingEvent>();
        var logger =
                (Logger) LoggerFactory.getLogger("io.walrus.node.adapter.kafka.admin.TopicConfigs");
        lines.start();
        logger.addAppender(lines);

        try {
            start().close();
        } finally {
            logger.detachAppender(lines);
        }

        assertThat(lines.list).hasSize(11);
        assertThat(lines.list.get(0).getFormattedMessage())
                .contains("flush.ms=5", "no object store")
                .doesNotContain("local.retention");
        assertThat(lines.list.get(10).getFormattedMessage()).startsWith("2 more topics");
    }

    private NodeFixture start() {
        return NodeFixture.start(dir, draft -> draft.kafkaPort = 0);
    }
}
