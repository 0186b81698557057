package io.walrus.node.adapter.kafka.data;

import static io.walrus.node.adapter.kafka.data.RawShareSession.GROUP;
import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RELEASE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.client.BlockingClient;
import io.walrus.client.BlockingGroup;
import io.walrus.client.TakeOptions;
import io.walrus.client.TopicGroupOptions;
import io.walrus.node.adapter.kafka.KafkaCluster;
import io.walrus.node.adapter.kafka.RawKafkaClient;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.protocol.Command;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.UsageCommand;
import io.walrus.report.Usage;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.internals.ShareAcquireMode;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ShareFetchResponse;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A share consumer gets a producer's batch as it is stored, if all of it fits the fetch. */
final class ShareBatchesTest {
    @RegisterExtension static final KafkaCluster NODE = KafkaCluster.nodes(1);

    private static final AtomicInteger TOPICS = new AtomicInteger();

    private final BlockingClient walrus = NODE.walrus().blocking();
    private final String topic = "topic-" + TOPICS.incrementAndGet();
    private final BlockingGroup queue = walrus.group(topic, GROUP);

    @Test
    void onlyABatchThatExceedsTheFetchIsDivided() throws IOException {
        RawShareSession session = withBatches(5, "lz4", new TopicGroupOptions());

        assertThat(batchesIn(session.fetch(15))).containsExactly("lz4 0-9", "lz4 10-19");
        assertThat(batchesIn(session.fetch(5))).containsExactly("lz4 20-29");
        assertThat(batchesIn(session.fetch(4))).containsExactly("none 30-33");
        assertThat(queue.report().taken()).isEqualTo(34);
    }

    @Test
    void batchStaysWholeInATopicWithManyPartitions() throws IOException {
        withBatches(2, "lz4", new TopicGroupOptions());
        walrus.setPartitions(topic, 12);
        queue.create(new TopicGroupOptions());
        var session = new RawShareSession(NODE.connect(1), topic, "b");

        for (String batch : List.of("lz4 0-9", "lz4 10-19")) {
            List<PartitionData> reply =
                    session.fetch(10).stream().filter(one -> one.partitionIndex() == 0).toList();
            assertThat(batchesIn(reply)).containsExactly(batch);
        }
    }

    /** A quota lowers the limit of bytes in the same way. */
    @Test
    void batchStaysWholeUnderALowLimitOfBytes() throws IOException {
        RawShareSession session = withBatches(2, "lz4", new TopicGroupOptions());

        ShareFetchResponseData reply =
                session.client.call(
                        session.request(100).setMaxBytes(50), 2, ShareFetchResponseData.class);

        assertThat(batchesIn(RawShareSession.partitionsOf(reply))).containsExactly("lz4 0-9");
    }

    @Test
    void strictLimitIsNeverPassed() throws IOException {
        RawShareSession session = withBatches(5, "lz4", new TopicGroupOptions());
        session.mode = ShareAcquireMode.RECORD_LIMIT;

        assertThat(batchesIn(session.fetch(25))).containsExactly("lz4 0-9", "lz4 10-19");
        assertThat(batchesIn(session.fetch(9))).containsExactly("none 20-28");
    }

    @ParameterizedTest
    @CsvSource({"false, zstd 0-199, 0-199 1", "true, none 0-199, 0-189 1; 191-199 1"})
    void blockOfASealedSegmentArrivesWholeUnlessItHasADelayedRecord(
            boolean hasDelay, String batch, String acquired) throws IOException {
        RawShareSession session = withBatches(0, "zstd", new TopicGroupOptions());
        for (int offset = 0; offset < 200; offset++) {
            TopicRecord record =
                    TopicRecord.of(null, valueAt(offset))
                            .withTimestamp(Instant.ofEpochMilli(offset));
            walrus.appendRecord(
                    topic,
                    hasDelay && offset == 190
                            ? record.withNotBefore(Instant.now().plusSeconds(3_600))
                            : record);
        }
        KafkaCluster.await(NODE.walrus().send(new Command.Roll(topic)));
        await().atMost(Duration.ofMinutes(1)).until(this::isCompressed);

        List<PartitionData> reply = session.fetch(500);

        assertThat(batchesIn(reply)).containsExactly(batch);
        assertThat(acquiredIn(reply)).containsExactly(acquired.split("; "));
    }

    @Test
    void recordsOfABatchAreAcknowledgedOneByOne() throws IOException {
        RawShareSession session = withBatches(2, "lz4", new TopicGroupOptions());
        assertThat(acquiredIn(session.fetch(20))).containsExactly("0-19 1");

        assertThat(session.acknowledge(8, 12, ACCEPT, RELEASE, RELEASE, ACCEPT, RELEASE))
                .isEqualTo(Errors.NONE);
        assertThat(session.acknowledge(7, 8, ACCEPT)).isEqualTo(Errors.INVALID_RECORD_STATE);
        assertThat(session.acknowledge(0, 7, ACCEPT)).isEqualTo(Errors.NONE);

        assertThat(acquiredIn(session.fetch(20))).containsExactly("9-10 2", "12-12 2");
        assertThat(session.acknowledge(12, 19, ACCEPT)).isEqualTo(Errors.NONE);
        assertThat(queue.report().taken()).isEqualTo(2);
    }

    @Test
    void nativeWorkerGetsTheEntriesOfABatchThatWasReadAhead() throws IOException {
        RawShareSession session = withBatches(3, "lz4", new TopicGroupOptions());
        session.fetch(10);

        assertThat(queue.take(new TakeOptions().setEntriesMax(12)))
                .map(entry -> entry.payload().toString())
                .containsExactlyElementsOf(
                        IntStream.range(10, 22).mapToObj(ShareBatchesTest::valueAt).toList());
    }

    @Test
    void groupThatMovesIntoABatchGetsTheRestOfIt() throws IOException {
        RawShareSession session = withBatches(3, "lz4", new TopicGroupOptions());
        session.fetch(10);
        session.acknowledge(0, 9, ACCEPT);

        queue.moveTo(15);

        assertThat(batchesIn(session.fetch(100))).containsExactly("none 15-19", "lz4 20-29");
    }

    @Test
    void consumerThatMayLackTheCodecGetsUncompressedRecords() throws IOException {
        assertThat(batchesIn(withBatches(2, "producer", new TopicGroupOptions()).fetch(100)))
                .containsExactly("none 0-19");
    }

    @Test
    void orderByKeyAppliesWithinABatch() throws IOException {
        RawShareSession session =
                withBatches(2, "lz4", new TopicGroupOptions().setOrderedByKey(true));

        assertThat(batchesIn(session.fetch(100))).containsExactly("none 0-2");
    }

    @Test
    void shortRestOfAReadIsFilledUp() throws IOException {
        RawShareSession session = withBatches(210, "lz4", new TopicGroupOptions());
        for (long first = 0; first < 1_980; first += 660) {
            session.fetch(660);
            session.acknowledge(first, first + 659, ACCEPT);
        }

        assertThat(acquiredIn(session.fetch(660))).containsExactly("1980-2099 1");
    }

    /** Each batch has ten records with three keys. This client gets only the topic's codec. */
    private RawShareSession withBatches(int count, String codec, TopicGroupOptions options)
            throws IOException {
        RawKafkaClient client = NODE.connect(1);
        var created =
                NODE.admin()
                        .createTopics(
                                List.of(
                                        new NewTopic(topic, 1, (short) 1)
                                                .configs(Map.of("compression.type", codec))));
        created.all().toCompletionStage().toCompletableFuture().join();
        queue.create(options);
        for (int batch = 0; batch < count; batch++) {
            SimpleRecord[] records =
                    IntStream.range(10 * batch, 10 * batch + 10)
                            .mapToObj(
                                    offset ->
                                            new SimpleRecord(
                                                    1_000,
                                                    Utils.utf8("key " + offset % 3),
                                                    Utils.utf8(valueAt(offset))))
                            .toArray(SimpleRecord[]::new);
            MemoryRecords compressed =
                    MemoryRecords.withRecords(Compression.lz4().build(), records);
            client.call(
                    RawKafkaClient.produceRequest(topic, compressed), 9, ProduceResponseData.class);
        }
        return new RawShareSession(client, topic, "a");
    }

    private boolean isCompressed() {
        Usage.Size size =
                ReplyCodecs.USAGE
                        .decode(KafkaCluster.await(NODE.walrus().send(new UsageCommand(topic))))
                        .total();
        return size.storedBytes() < size.bytes() / 2;
    }

    private static String valueAt(long offset) {
        return offset + " " + "x".repeat(100);
    }

    /** Also checks the checksums and the values. */
    private static List<String> batchesIn(List<PartitionData> reply) {
        var batches = new ArrayList<String>();
        for (RecordBatch batch : ShareFetchResponse.recordsOrFail(reply.get(0)).batches()) {
            batch.ensureValid();
            batch.forEach(
                    one -> assertThat(Utils.utf8(one.value())).isEqualTo(valueAt(one.offset())));
            batches.add(
                    "%s %s-%s"
                            .formatted(
                                    batch.compressionType(),
                                    batch.baseOffset(),
                                    batch.lastOffset()));
        }
        return batches;
    }

    private static List<String> acquiredIn(List<PartitionData> reply) {
        return reply.get(0).acquiredRecords().stream()
                .map(one -> one.firstOffset() + "-" + one.lastOffset() + " " + one.deliveryCount())
                .toList();
    }
}
