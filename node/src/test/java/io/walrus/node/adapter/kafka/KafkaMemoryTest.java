package io.walrus.node.adapter.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.walrus.node.NodeFixture;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.MemoryOwner;
import io.walrus.node.task.NodeMemory.Use;
import io.walrus.node.task.Reservation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The memory budget on the Kafka port. {@code MemoryIsReturned} checks it after each test. */
@Tag("slow")
final class KafkaMemoryTest {

    private static final int PRODUCE = 9;
    private static final int FETCH = 12;

    @RegisterExtension
    static final KafkaCluster CLUSTER =
            KafkaCluster.nodes(1).with(options -> options.memoryBytesMax = 16 << 20);

    private static int topics;

    private final MemoryOwner otherClients = new MemoryOwner();
    private final String topic = "t" + nextTopic();

    private static int nextTopic() {
        return ++topics;
    }

    @BeforeEach
    void createTopic() {
        KafkaCluster.await(CLUSTER.walrus().register(topic));
    }

    @AfterEach
    void release() {
        otherClients.close();
    }

    @Test
    void batchWaitsForMemoryAndHoldsBackOnlyItsOwnConnection() throws IOException {
        waitsInOrder("gzip");
    }

    @ParameterizedTest
    @ValueSource(strings = {"snappy", "lz4", "zstd"})
    void soDoesABatchOfAnyOtherCodec(String codec) throws IOException {
        waitsInOrder(codec);
    }

    private void waitsInOrder(String codec) throws IOException {
        occupy(Use.REQUESTS, 500_000);
        Reservation batches = occupy(Use.BATCHES, 0);
        RawKafkaClient producer = CLUSTER.connect(1);
        producer.send(produce(batch(codec, 300), batch(codec, 1)), PRODUCE);
        producer.send(produce(batch(codec, 1)), PRODUCE);
        await().until(() -> budget(Use.BATCHES).waiting() == 1);

        RawKafkaClient other = CLUSTER.connect(1);
        other.send(produce(batch(codec, 2)), PRODUCE);
        assertThat(offsets(other)).containsExactly(0L);
        batches.close();

        assertThat(offsets(producer)).containsExactly(2L, 302L);
        assertThat(offsets(producer)).containsExactly(303L);
    }

    @Test
    void requestsThatFillTheirShareAndExceedThatOfBatchesAllFinish() throws IOException {
        occupy(Use.REQUESTS, 100_000);
        occupy(Use.SMALL_REQUESTS, 0);
        ProduceRequestData large = produce(batch("gzip", 2_500));
        List<RawKafkaClient> producers = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            producers.add(CLUSTER.connect(1));
            producers.get(i).send(large, PRODUCE);
            producers.get(i).send(large, PRODUCE);
        }

        for (RawKafkaClient producer : producers) {
            assertThat(offsets(producer).get(0))
                    .isNotNegative()
                    .isLessThan(offsets(producer).get(0));
        }
    }

    @Test
    void batchThatWaitsIsStoredAfterItsProducerHasClosed() throws IOException {
        occupy(Use.REQUESTS, 500_000);
        Reservation batches = occupy(Use.BATCHES, 0);
        RawKafkaClient producer = CLUSTER.connect(1);
        producer.send(produce(batch("gzip", 300)).setAcks((short) 0), PRODUCE);
        await().until(() -> budget(Use.BATCHES).waiting() == 1);
        producer.close();
        await().until(() -> CLUSTER.node(1).connections() == 0);

        batches.close();

        await().until(() -> KafkaCluster.await(CLUSTER.walrus().get(topic)).isPresent());
    }

    @Test
    void malformedBatchAfterAValidOneIsRefusedAloneAndLeaksNothing() throws IOException {
        // It claims format version 2, but ends inside the header.
        ByteBuffer cut = ByteBuffer.allocate(30).putInt(8, 18).put(16, (byte) 2);
        RawKafkaClient producer = CLUSTER.connect(1);

        producer.send(produce(batch("gzip", 300), MemoryRecords.readableRecords(cut)), PRODUCE);

        assertThat(results(producer))
                .extracting(result -> Errors.forCode(result.errorCode()))
                .containsExactly(Errors.NONE, Errors.CORRUPT_MESSAGE);
        await().until(() -> NodeFixture.memoryOf(CLUSTER.node(1)).usedBytes().isEmpty());
    }

    @Test
    void waitingFetchAnswersWithWhatItHasInsteadOfExceedingTheBudget() throws IOException {
        RawKafkaClient producer = CLUSTER.connect(1);
        producer.send(produce(batch("none", 1)), PRODUCE);
        assertThat(offsets(producer)).containsExactly(0L);
        var wanted = new FetchRequestData.FetchPartition().setPartitionMaxBytes(1 << 20);
        var fetch =
                new FetchRequestData()
                        .setMinBytes(2_000)
                        .setMaxWaitMs(600_000)
                        .setTopics(
                                List.of(
                                        new FetchRequestData.FetchTopic()
                                                .setTopic(topic)
                                                .setPartitions(List.of(wanted))));
        RawKafkaClient consumer = CLUSTER.connect(1);
        await().until(() -> budget(Use.REPLIES).usedBytes() == 0);
        consumer.send(fetch, FETCH);
        await().until(budget(Use.REPLIES)::usedBytes, held -> 1_000 < held && held < 2_000);

        // Most of the share is free, but it is promised to a client that waits for all of it.
        MemoryBudget replies = budget(Use.REPLIES);
        otherClients.newReservation(replies).add(replies.limitBytes() / 6);
        otherClients.newReservation(replies).addLater(replies.limitBytes(), false, () -> {});
        await().until(() -> replies.usedBytes() < replies.limitBytes() / 6 + 2_000);
        producer.send(produce(batch("none", 1)), PRODUCE);
        assertThat(offsets(producer)).containsExactly(1L);

        assertThat(
                        consumer.receive(FetchResponseData.class)
                                .responses()
                                .get(0)
                                .partitions()
                                .get(0)
                                .records()
                                .sizeInBytes())
                .isBetween(1_000, 2_000);
    }

    @Test
    void producerGetsTheAppendTimeWhileConsumersHoldTheMemoryForReplies() throws Exception {
        var appended =
                new NewTopic("appended", 1, (short) 1)
                        .configs(Map.of("message.timestamp.type", "LogAppendTime"));
        CLUSTER.admin().createTopics(List.of(appended)).all().get();
        var record = new ProducerRecord<>("appended", 0, 1L, "k", "v");
        occupy(Use.REPLIES, 16 << 10);

        long told = CLUSTER.producer().send(record).get(30, TimeUnit.SECONDS).timestamp();

        otherClients.close();
        var consumer = CLUSTER.consumer();
        consumer.assign(List.of(new TopicPartition("appended", 0)));
        assertThat(consumer.poll(Duration.ofSeconds(60)))
                .extracting(ConsumerRecord::timestamp)
                .containsExactly(told);
    }

    @Test
    void fetchWaitsForTheMemoryOfARecordThatIsLargerThanItExpected() throws IOException {
        storeLargeRecord();
        Reservation others = occupy(Use.REPLIES, 3 << 19);
        var wanted = new FetchRequestData.FetchPartition().setPartitionMaxBytes(100);
        RawKafkaClient consumer = CLUSTER.connect(1);

        consumer.send(
                new FetchRequestData()
                        .setTopics(
                                List.of(
                                        new FetchRequestData.FetchTopic()
                                                .setTopic(topic)
                                                .setPartitions(List.of(wanted)))),
                FETCH);

        await().until(() -> budget(Use.REPLIES).waiting() == 1);
        assertThat(budget(Use.REPLIES).freeBytes()).isEqualTo(3 << 19);
        others.close();
        assertThat(
                        consumer.receive(FetchResponseData.class)
                                .responses()
                                .get(0)
                                .partitions()
                                .get(0)
                                .records()
                                .sizeInBytes())
                .isGreaterThan(3 << 20);
    }

    private void storeLargeRecord() throws IOException {
        RawKafkaClient producer = CLUSTER.connect(1);
        producer.send(
                produce(
                        MemoryRecords.withRecords(
                                Compression.gzip().build(),
                                new SimpleRecord(1, new byte[3 << 20]))),
                PRODUCE);
        assertThat(offsets(producer)).containsExactly(0L);
    }

    @Test
    void batchesOfOneRequestMayTogetherExceedTheShareForRequests() throws IOException {
        RawKafkaClient producer = CLUSTER.connect(1);

        producer.send(produce(batch("gzip", 2_500), batch("gzip", 2_500)), PRODUCE);

        assertThat(offsets(producer)).containsExactly(0L, 2_500L);
    }

    private static MemoryBudget budget(Use use) {
        return NodeFixture.memoryOf(CLUSTER.node(1)).budget(use);
    }

    private Reservation occupy(Use use, long bytesLeft) {
        Reservation occupied = otherClients.newReservation(budget(use));
        occupied.add(budget(use).limitBytes() - bytesLeft);
        return occupied;
    }

    /** Each record has a thousand bytes, which compress to almost nothing. */
    private static MemoryRecords batch(String codec, int count) {
        var records = new SimpleRecord[count];
        Arrays.fill(records, new SimpleRecord(new byte[1_000]));
        return MemoryRecords.withRecords(Compression.of(codec).build(), records);
    }

    private ProduceRequestData produce(MemoryRecords... batches) {
        return RawKafkaClient.produceRequest(topic, batches);
    }

    private static List<PartitionProduceResponse> results(RawKafkaClient producer)
            throws IOException {
        return producer.receive(ProduceResponseData.class)
                .responses()
                .iterator()
                .next()
                .partitionResponses();
    }

    private static List<Long> offsets(RawKafkaClient producer) throws IOException {
        return results(producer).stream().map(PartitionProduceResponse::baseOffset).toList();
    }
}
