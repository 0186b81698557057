package io.walrus.node.adapter.kafka.data;

import static io.walrus.node.adapter.kafka.KafkaCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.adapter.kafka.KafkaCluster;
import io.walrus.node.adapter.kafka.RawKafkaClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Three nodes whose segments roll over, and change their leader, after 50 entries. */
@Tag("slow")
final class DataApisTest {

    @RegisterExtension
    static final KafkaCluster CLUSTER =
            KafkaCluster.nodes(3).with(options -> options.segmentEntriesMax = 50);

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void offsetsAreDenseAcrossRollovers(boolean isIdempotent) throws Exception {
        String topic = create("dense-" + isIdempotent);
        var producer =
                CLUSTER.producer(
                        "enable.idempotence",
                        isIdempotent,
                        "batch.size",
                        300,
                        "max.in.flight.requests.per.connection",
                        isIdempotent ? 5 : 1);
        List<String> values = IntStream.range(0, 400).mapToObj(n -> "v" + n).toList();

        List<Future<RecordMetadata>> sent =
                values.stream()
                        .map(value -> producer.send(new ProducerRecord<>(topic, value)))
                        .toList();

        for (int n = 0; n < sent.size(); n++) {
            assertThat(sent.get(n).get().offset()).isEqualTo(n);
        }
        var consumer = consumerOf(topic);
        assertThat(poll(consumer, 400)).extracting(ConsumerRecord::value).isEqualTo(values);
        assertThat(consumer.endOffsets(consumer.assignment()).values()).containsExactly(400L);
    }

    @Test
    void consumerThatCatchesUpInSmallFetchesGetsEachRecordOnceAlsoAfterASeek() {
        String topic = create("catching-up");
        produce(topic, batch(0, 300));
        produce(topic, batch(300, 200));
        var consumer = CLUSTER.consumer("max.partition.fetch.bytes", 500);
        var partition = new TopicPartition(topic, 0);
        consumer.assign(List.of(partition));

        assertThat(poll(consumer, 500))
                .extracting(ConsumerRecord::offset)
                .isEqualTo(LongStream.range(0, 500).boxed().toList());
        consumer.seek(partition, 77);
        assertThat(poll(consumer, 423))
                .extracting(ConsumerRecord::offset)
                .isEqualTo(LongStream.range(77, 500).boxed().toList());
    }

    @Test
    void whatOneProtocolWritesTheOtherReads() throws Exception {
        String topic = create("both");
        await(CLUSTER.walrus().put(topic, Buffer.buffer("native")));
        CLUSTER.producer().send(new ProducerRecord<>(topic, "key", "kafka")).get();

        assertThat(poll(consumerOf(topic), 2))
                .extracting(record -> record.key() + "=" + record.value())
                .containsExactly("null=native", "key=kafka");
        assertThat(await(CLUSTER.walrus().get(topic))).hasValue(Buffer.buffer("native"));
        assertThat(await(CLUSTER.walrus().get(topic))).hasValue(Buffer.buffer("kafka"));
    }

    @Test
    void timeFindsTheFirstRecordThatIsNotEarlier() {
        String topic = create("times");
        var producer = CLUSTER.producer("batch.size", 300);
        for (int n = 0; n < 160; n++) {
            var _ =
                    producer.send(
                            new ProducerRecord<>(
                                    topic, 0, n == 120 ? 9_000L : 1_000L + n, "k", "v"));
        }
        producer.flush();
        var consumer = consumerOf(topic);
        var partition = new TopicPartition(topic, 0);

        assertThat(consumer.offsetsForTimes(Map.of(partition, 9_001L)).get(partition)).isNull();
        assertThat(
                        Stream.of(0L, 1_070L, 1_150L)
                                .map(
                                        time ->
                                                consumer.offsetsForTimes(Map.of(partition, time))
                                                        .get(partition))
                                .map(OffsetAndTimestamp::offset))
                .containsExactly(0L, 70L, 120L);
    }

    @Test
    void offsetBeyondTheEndIsOutOfRange() {
        String topic = create("short");
        var consumer = CLUSTER.consumer("auto.offset.reset", "none");
        consumer.assign(List.of(new TopicPartition(topic, 0)));
        consumer.seek(new TopicPartition(topic, 0), 1);

        assertThatThrownBy(() -> consumer.poll(Duration.ofSeconds(60)))
                .isInstanceOf(OffsetOutOfRangeException.class);
    }

    @Test
    void resentBatchKeepsItsOffsetsAfterARollover() throws IOException {
        String topic = create("resent");
        MemoryRecords first = batch(0, 9_000);
        assertThat(produce(topic, first).baseOffset()).isZero();
        assertThat(produce(topic, batch(9_000, 2)).baseOffset()).isEqualTo(9_000);

        PartitionProduceResponse again = produce(topic, first);

        assertThat(again.errorCode()).isZero();
        assertThat(again.baseOffset()).isZero();
        assertThat(produce(topic, batch(9_003, 1)).errorCode())
                .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER.code());
        assertThat(produce(topic, batch(9_002, 1)).baseOffset()).isEqualTo(9_002);
    }

    @Test
    void waitingFetchReturnsOnceItHasItsMinimum() throws IOException {
        String topic = create("waiting");
        RawKafkaClient client = CLUSTER.connect(leaderOf(topic));
        var partition = new FetchRequestData.FetchPartition().setPartitionMaxBytes(1 << 20);
        var fetch =
                new FetchRequestData()
                        .setMaxWaitMs(600_000)
                        .setMinBytes(1_000)
                        .setTopics(
                                List.of(
                                        new FetchRequestData.FetchTopic()
                                                .setTopic(topic)
                                                .setPartitions(List.of(partition))));
        await(CLUSTER.walrus().put(topic, Buffer.buffer("small")));

        client.send(fetch, 12);
        await(CLUSTER.walrus().put(topic, Buffer.buffer("large".repeat(200))));

        var result = client.receive(FetchResponseData.class).responses().get(0).partitions().get(0);
        assertThat(((MemoryRecords) result.records()).records()).hasSize(2);
        assertThat(result.highWatermark()).isEqualTo(2);
    }

    @Test
    void epochEndsWhereTheNextSegmentStarts() throws IOException {
        String topic = create("epochs");
        produce(topic, batch(0, 60));
        produce(topic, batch(60, 5));
        List<ConsumerRecord<String, String>> records = poll(consumerOf(topic), 65);
        int firstEpoch = records.get(0).leaderEpoch().orElseThrow();

        assertThat(records.get(64).leaderEpoch()).hasValue(firstEpoch + 1);
        assertThat(endOfEpoch(topic, firstEpoch)).isEqualTo(60);
        assertThat(endOfEpoch(topic, firstEpoch + 1)).isEqualTo(65);
        assertThat(endOfEpoch(topic, firstEpoch + 100)).isEqualTo(-1);
    }

    private static long endOfEpoch(String topic, int epoch) throws IOException {
        var request = new OffsetForLeaderEpochRequestData();
        request.topics()
                .add(
                        new OffsetForLeaderEpochRequestData.OffsetForLeaderTopic()
                                .setTopic(topic)
                                .setPartitions(
                                        List.of(
                                                new OffsetForLeaderEpochRequestData
                                                                .OffsetForLeaderPartition()
                                                        .setLeaderEpoch(epoch))));
        return CLUSTER.connect(leaderOf(topic))
                .call(request, 4, OffsetForLeaderEpochResponseData.class)
                .topics()
                .find(topic)
                .partitions()
                .get(0)
                .endOffset();
    }

    private static MemoryRecords batch(int sequence, int count) {
        var records = new SimpleRecord[count];
        Arrays.fill(records, new SimpleRecord(new byte[] {'v'}));
        return MemoryRecords.withIdempotentRecords(
                Compression.NONE, 17, (short) 0, sequence, records);
    }

    /** Follows the leader, as a client does. */
    private static PartitionProduceResponse produce(String topic, MemoryRecords records) {
        ProduceRequestData request = RawKafkaClient.produceRequest(topic, records);
        return Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .pollInterval(Duration.ofMillis(10))
                .until(
                        () ->
                                CLUSTER.connect(leaderOf(topic))
                                        .call(request, 12, ProduceResponseData.class)
                                        .responses()
                                        .iterator()
                                        .next()
                                        .partitionResponses()
                                        .get(0),
                        result -> result.errorCode() != Errors.NOT_LEADER_OR_FOLLOWER.code());
    }

    private static int leaderOf(String topic) {
        return await(CLUSTER.walrus().state(topic)).getInteger("leader_node");
    }

    private static String create(String topic) {
        await(CLUSTER.walrus().register(topic));
        // A request that names the topic makes a node catch up with its creation.
        IntStream.rangeClosed(1, 3).forEach(id -> await(CLUSTER.node(id).client().state(topic)));
        return topic;
    }

    private static KafkaConsumer<String, String> consumerOf(String topic) {
        var consumer = CLUSTER.consumer();
        consumer.assign(List.of(new TopicPartition(topic, 0)));
        return consumer;
    }

    private static List<ConsumerRecord<String, String>> poll(
            KafkaConsumer<String, String> consumer, int count) {
        var records = new ArrayList<ConsumerRecord<String, String>>();
        Awaitility.await()
                .atMost(Duration.ofSeconds(60))
                .pollInSameThread()
                .pollInterval(Duration.ofMillis(1))
                .until(
                        () -> {
                            consumer.poll(Duration.ofMillis(100)).forEach(records::add);
                            return records.size() >= count;
                        });
        return records;
    }
}
