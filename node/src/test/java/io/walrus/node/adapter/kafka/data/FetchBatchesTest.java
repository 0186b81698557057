package io.walrus.node.adapter.kafka.data;

import static io.walrus.node.adapter.kafka.KafkaCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.adapter.kafka.KafkaCluster;
import io.walrus.node.adapter.kafka.RawKafkaClient;
import io.walrus.protocol.Command;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchResponse;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which batches reach which consumer as they are stored. */
@Tag("slow")
final class FetchBatchesTest {

    @RegisterExtension static final KafkaCluster CLUSTER = KafkaCluster.nodes(1);

    private static final String JAVA = "apache-kafka-java";
    private static final List<String> CODECS = List.of("gzip", "snappy", "lz4", "zstd");
    private static final int BATCH_RECORDS = 200;
    private static final int ROOMY = 1 << 20;

    private static int topics;

    private final String topic = "topic" + ++topics;

    @ParameterizedTest
    @CsvSource({
        "apache-kafka-java, 12, producer, gzip snappy lz4 zstd",
        "apache-kafka-java, 12, uncompressed, ''",
        "confluent-kafka-python, 12, lz4, gzip snappy lz4 zstd",
        "sarama, 9, zstd, gzip snappy lz4 lz4",
        "librdkafka, 11, producer, lz4 snappy lz4 lz4",
        "librdkafka, 11, zstd, lz4 snappy lz4 zstd",
        "kafka-python, 11, lz4, lz4 lz4 lz4 lz4",
        "'', 10, producer, ''",
        "'', 10, zstd, zstd",
        "'', 11, lz4, ''",
        "'', 11, gzip, gzip"
    })
    void consumerGetsOnlyCodecsThatItCanRead(
            String library, int version, String type, String expected) throws Exception {
        produce(type, CODECS);

        List<RecordBatch> batches = fetch(connect(library), version, 0, ROOMY);

        assertThat(String.join(" ", codecsOf(batches).stream().filter(CODECS::contains).toList()))
                .isEqualTo(expected);
        assertThat(batches.get(batches.size() - 1).nextOffset()).isEqualTo(4 * BATCH_RECORDS);
    }

    @Test
    void consumerThatStartsInsideABatchGetsTheNextOneWhole() throws Exception {
        produce("producer", CODECS);

        assertThat(codecsOf(fetch(connect(JAVA), 12, 7, ROOMY)))
                .containsExactly("none", "snappy", "lz4", "zstd");
    }

    @Test
    void replyThatWasPreparedForOneLibraryDoesNotReachAnother() throws Exception {
        produce("producer", List.of("lz4", "lz4", "lz4"));
        RawKafkaClient java = connect(JAVA);
        RawKafkaClient unnamed = connect("");
        int limit = fetch(java, 12, 0, ROOMY).get(0).sizeInBytes() * 3 / 2;

        assertThat(codecsOf(fetch(java, 12, 0, limit))).containsExactly("lz4");
        assertThat(codecsOf(fetch(unnamed, 11, BATCH_RECORDS, limit))).containsExactly("none");
        assertThat(codecsOf(fetch(java, 12, BATCH_RECORDS, limit))).containsExactly("lz4");
    }

    @Test
    void javaConsumerReadsEveryCodec() throws Exception {
        produce("producer", CODECS);

        assertJavaConsumerReads(4 * BATCH_RECORDS);
    }

    @Test
    void historyThatWasProducedUncompressedIsFetchedCompressed() throws Exception {
        produce("producer", Collections.nCopies(40, "none"));
        await(CLUSTER.walrus().send(new Command.Roll(topic)));
        RawKafkaClient java = connect(JAVA);

        Awaitility.await().until(() -> codecsOf(fetch(java, 12, 0, ROOMY)).contains("zstd"));

        assertThat(codecsOf(fetch(connect(""), 11, 0, ROOMY))).containsOnly("none");
        assertThat(codecsOf(fetch(connect("librdkafka"), 11, 0, ROOMY))).containsOnly("lz4");
        assertJavaConsumerReads(40 * BATCH_RECORDS);
    }

    private void assertJavaConsumerReads(int count) {
        assertThat(CLUSTER.consume(topic, count))
                .extracting(
                        record ->
                                new SimpleRecord(
                                        record.timestamp(), record.value().getBytes(UTF_8)))
                .containsExactly(records(0, count));
    }

    /** Creates the topic, and appends one batch in each of the codecs. */
    private void produce(String compressionType, List<String> codecs) throws Exception {
        var created =
                new NewTopic(topic, 1, (short) 1)
                        .configs(Map.of("compression.type", compressionType));
        CLUSTER.admin().createTopics(List.of(created)).all().get();
        RawKafkaClient producer = connect("");
        for (int i = 0; i < codecs.size(); i++) {
            var batch =
                    MemoryRecords.withRecords(
                            Compression.of(codecs.get(i)).build(),
                            records(i * BATCH_RECORDS, BATCH_RECORDS));
            producer.call(
                    RawKafkaClient.produceRequest(topic, batch), 9, ProduceResponseData.class);
        }
    }

    private static RawKafkaClient connect(String library) throws IOException {
        RawKafkaClient client = CLUSTER.connect(1);
        if (!library.isEmpty()) {
            var hello =
                    new ApiVersionsRequestData()
                            .setClientSoftwareName(library)
                            .setClientSoftwareVersion("1");
            client.call(hello, 3, ApiVersionsResponseData.class);
        }
        return client;
    }

    /** Checks that the reply has the right records from the offset on. */
    private List<RecordBatch> fetch(RawKafkaClient client, int version, int offset, int bytesMax)
            throws IOException {
        var wanted =
                new FetchRequestData.FetchPartition()
                        .setFetchOffset(offset)
                        .setPartitionMaxBytes(bytesMax);
        var request = new FetchRequestData();
        request.topics()
                .add(
                        new FetchRequestData.FetchTopic()
                                .setTopic(topic)
                                .setPartitions(List.of(wanted)));
        FetchResponseData reply = client.call(request, version, FetchResponseData.class);
        var batches = new ArrayList<RecordBatch>();
        int next = offset;
        for (RecordBatch batch :
                FetchResponse.recordsOrFail(reply.responses().get(0).partitions().get(0))
                        .batches()) {
            batch.ensureValid();
            batches.add(batch);
            for (var record : batch) {
                assertThat(record.offset()).isEqualTo(next);
                assertThat(new SimpleRecord(record)).isEqualTo(recordAt(next++));
            }
        }
        return batches;
    }

    private static List<String> codecsOf(List<RecordBatch> batches) {
        return batches.stream().map(batch -> batch.compressionType().name).toList();
    }

    private static SimpleRecord[] records(int first, int count) {
        return IntStream.range(first, first + count)
                .mapToObj(FetchBatchesTest::recordAt)
                .toArray(SimpleRecord[]::new);
    }

    private static SimpleRecord recordAt(int offset) {
        return new SimpleRecord(offset, ("the value of the record at " + offset).getBytes(UTF_8));
    }
}
