package io.walrus.node.adapter.kafka.data;

import static io.walrus.node.adapter.kafka.KafkaCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import io.walrus.client.TopicOptions;
import io.walrus.node.adapter.kafka.KafkaCluster;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.UsageCommand;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Sizes and lookups by time, on two nodes of which only one holds each segment. */
@Tag("slow")
final class CompressedTopicTest {

    private static final int RECORDS_PER_SEGMENT = 600;
    private static final String VALUE = "walrus ".repeat(150);

    @RegisterExtension static final KafkaCluster CLUSTER = KafkaCluster.nodes(2);

    @Test
    void everyNodeReportsTheSizesAndFindsTimestampsInCompressedSegments() throws Exception {
        String topic = create("events");
        // Each segment has several blocks, and its timestamps rise, except for two peaks.
        for (int segment = 0; segment < 3; segment++) {
            var producer = CLUSTER.producer();
            for (int i = 0; i < RECORDS_PER_SEGMENT; i++) {
                int offset = segment * RECORDS_PER_SEGMENT + i;
                long time = offset == 1_100 || offset == 1_300 ? 9_000 : 2L * offset;
                var _ = producer.send(new ProducerRecord<>(topic, 0, time, "k", VALUE));
            }
            producer.flush();
            await(CLUSTER.walrus().send(new Command.Roll(topic)));
        }

        for (int node = 1; node <= 2; node++) {
            int asked = node;
            Awaitility.await()
                    .atMost(Duration.ofSeconds(60))
                    .until(
                            () -> usage(asked, topic),
                            size ->
                                    size.getBoolean("complete")
                                            && size.getLong("stored_bytes") * 5
                                                    < size.getLong("bytes"));
            assertThat(usage(node, topic).getLong("bytes"))
                    .isGreaterThan(3L * RECORDS_PER_SEGMENT * VALUE.length());
            assertThat(find(node, topic, 1_001)).containsExactly(501L, 1_002L);
            assertThat(find(node, topic, 1_200)).containsExactly(600L, 1_200L);
            assertThat(find(node, topic, 3_000)).containsExactly(1_100L, 9_000L);
            assertThat(find(node, topic, 9_001)).containsExactly(-1L, -1L);
            assertThat(find(node, topic, ListOffsetsRequest.MAX_TIMESTAMP))
                    .containsExactly(1_100L, 9_000L);
        }

        await(CLUSTER.walrus().trim(topic, 1_101));
        for (int node = 1; node <= 2; node++) {
            int asked = node;
            Awaitility.await()
                    .until(
                            () -> find(asked, topic, ListOffsetsRequest.MAX_TIMESTAMP),
                            List.of(1_300L, 9_000L)::equals);
        }
    }

    @Test
    void lookupsByTimeFindOnlyTheSurvivorsOfMergedSegments() throws Exception {
        String topic = create("latest");
        String[] keys = {"a", "once", "b", "a", "b", "a", "late", "a", "b"};
        long[] times = {900, 100, 200, 300, 400, 500, 700, 600, 650};
        for (int i = 0; i < keys.length; i++) {
            CLUSTER.producer().send(new ProducerRecord<>(topic, 0, times[i], keys[i], "v")).get();
            if (i % 3 == 2) {
                await(CLUSTER.walrus().send(new Command.Roll(topic)));
            }
        }
        assertThat(find(1, topic, ListOffsetsRequest.MAX_TIMESTAMP)).containsExactly(0L, 900L);

        await(
                CLUSTER.walrus()
                        .configure(
                                topic, new TopicOptions().setCompacted(true).setDirtyRatioMin(0)));

        for (int node = 1; node <= 2; node++) {
            int asked = node;
            Awaitility.await()
                    .atMost(Duration.ofSeconds(60))
                    .until(() -> find(asked, topic, 101), List.of(6L, 700L)::equals);
            assertThat(find(node, topic, 0)).containsExactly(1L, 100L);
            assertThat(find(node, topic, 701)).containsExactly(-1L, -1L);
            assertThat(find(node, topic, ListOffsetsRequest.MAX_TIMESTAMP))
                    .containsExactly(6L, 700L);
        }
    }

    @Test
    void lookupsByTimePassTheMarkersInTheIndex() throws Exception {
        String topic = create("marked");
        var producer = CLUSTER.producer("transactional.id", topic);
        producer.initTransactions();
        // A marker has the time of its append, which is later than that of every record.
        for (long time = 100; time <= 300; time += 100) {
            producer.beginTransaction();
            for (int i = 0; i < 199; i++) {
                var _ = producer.send(new ProducerRecord<>(topic, 0, time, "k", VALUE));
            }
            // Kafka's producer can send a commit ahead of the transaction's first batch.
            producer.flush();
            producer.commitTransaction();
        }
        await(CLUSTER.walrus().send(new Command.Roll(topic)));
        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .until(
                        () -> usage(1, topic),
                        size ->
                                size.getBoolean("complete")
                                        && size.getLong("stored_bytes") * 5
                                                < size.getLong("bytes"));

        for (int node = 1; node <= 2; node++) {
            assertThat(find(node, topic, 101)).containsExactly(200L, 200L);
            assertThat(find(node, topic, 301)).containsExactly(-1L, -1L);
            assertThat(find(node, topic, ListOffsetsRequest.MAX_TIMESTAMP))
                    .containsExactly(400L, 300L);
        }
    }

    private static String create(String topic) throws Exception {
        var created = new NewTopic(topic, 1, (short) 1);
        CLUSTER.admin().createTopics(List.of(created)).all().get();
        return topic;
    }

    private static JsonObject usage(int node, String topic) {
        Reply reply = await(CLUSTER.node(node).client().send(new UsageCommand(topic)));
        return new JsonObject(((Reply.Json) reply).text());
    }

    /** Returns the offset and the timestamp that a node finds. */
    private static List<Long> find(int node, String topic, long millis) throws IOException {
        var wanted =
                new ListOffsetsTopic()
                        .setName(topic)
                        .setPartitions(List.of(new ListOffsetsPartition().setTimestamp(millis)));
        var request = new ListOffsetsRequestData().setReplicaId(-1).setTopics(List.of(wanted));
        var client = CLUSTER.connect(node);
        var found =
                Awaitility.await()
                        .until(
                                () ->
                                        client.call(request, 7, ListOffsetsResponseData.class)
                                                .topics()
                                                .get(0)
                                                .partitions()
                                                .get(0),
                                result -> result.errorCode() == 0);
        return List.of(found.offset(), found.timestamp());
    }
}
