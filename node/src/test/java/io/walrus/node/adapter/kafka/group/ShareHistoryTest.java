package io.walrus.node.adapter.kafka.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.client.BlockingClient;
import io.walrus.client.BlockingGroup;
import io.walrus.client.TopicGroupOptions;
import io.walrus.client.TopicOptions;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.node.NodeFixture;
import io.walrus.protocol.Command;
import io.walrus.protocol.TopicRecord;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A share consumer starts at the beginning of a topic whose old segments have changed. */
@Tag("slow")
final class ShareHistoryTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @Test
    void compactedAndOffloadedRecordsKeepTheirOffsets(@TempDir Path dir) {
        try (var node =
                NodeFixture.start(
                        dir.resolve("node"),
                        draft -> {
                            draft.kafkaPort = 0;
                            draft.objectStore = dir.resolve("store").toString();
                        })) {
            BlockingClient walrus = node.node().client().blocking();
            walrus.register("prices", new TopicOptions().setCompacted(true).setDirtyRatioMin(0));
            for (String key : List.of("tea", "milk", "tea", "jam", "tea")) {
                walrus.appendRecord("prices", TopicRecord.of(key, "a price"));
            }
            NodeFixture.await(node.node().client().send(new Command.Roll("prices")));
            await().atMost(PATIENCE).until(() -> firstSegment(node).isCleaned());
            walrus.configure("prices", new TopicOptions().setCompacted(false));
            walrus.configure(
                    "prices", new TopicOptions().setTiered(true).setLocalRetentionBytes(0));
            await().atMost(PATIENCE).until(() -> firstSegment(node).isOffloaded());
            walrus.appendRecord("prices", TopicRecord.of("oil", "a price"));
            BlockingGroup queue = walrus.group("prices", "labels");
            queue.create(new TopicGroupOptions());

            var received = new ArrayList<String>();
            try (var consumer =
                    new KafkaShareConsumer<>(
                            Map.of(
                                    "bootstrap.servers",
                                    node.node().kafkaBootstrapServers(),
                                    "group.id",
                                    "labels"),
                            new StringDeserializer(),
                            new StringDeserializer())) {
                consumer.subscribe(List.of("prices"));
                await().atMost(PATIENCE)
                        .pollInSameThread()
                        .until(
                                () -> {
                                    consumer.poll(Duration.ofMillis(20))
                                            .forEach(
                                                    one ->
                                                            received.add(
                                                                    one.offset()
                                                                            + " "
                                                                            + one.key()));
                                    return received.size() >= 4;
                                });
                assertThat(consumer.commitSync().values()).containsOnly(Optional.empty());
            }

            assertThat(received).containsExactly("1 milk", "3 jam", "4 tea", "5 oil");
            assertThat(queue.report().taken() + queue.report().waiting()).isZero();
        }
    }

    private static SegmentMetadata firstSegment(NodeFixture node) {
        return node.node().view().topic("prices").orElseThrow().segments().get(0);
    }
}
