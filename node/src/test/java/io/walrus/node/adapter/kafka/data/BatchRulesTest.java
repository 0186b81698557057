package io.walrus.node.adapter.kafka.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.walrus.node.storage.read.RecordSink;
import io.walrus.node.task.DirectBuffers;
import io.walrus.node.task.ReusedArray;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.TopicRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.junit.jupiter.api.Test;

final class BatchRulesTest {

    private static final long NOW = Batches.NOW_MILLIS;

    @Test
    void limitAppliesToTheBatchAsItWasSent() {
        MemoryRecords compressed = sized(Compression.gzip().build(), 500_000);
        int sent = compressed.sizeInBytes();

        assertThat(Batches.produce(compressed).records()).hasSize(1);
        assertThat(Batches.produce(compressed, limit(sent)).records()).hasSize(1);
        assertThatThrownBy(() -> Batches.produce(compressed, limit(sent - 1)))
                .isInstanceOf(RecordTooLargeException.class)
                .hasMessageContaining("has %d bytes", sent)
                .hasMessageContaining("max.message.bytes is %d", sent - 1);
    }

    @Test
    void recordAboveTheDefaultNeedsTheConfig() {
        MemoryRecords large = sized(Compression.NONE, 500_000);

        assertThat(Batches.produce(large, limit(600_000)).records()).hasSize(1);
        assertThatThrownBy(() -> Batches.produce(large))
                .hasMessageContaining("max.message.bytes is 100000");
    }

    @Test
    void batchOfSmallerRecordsMayExceedTheDefaultButNotTheConfig() {
        MemoryRecords batch = sized(Compression.NONE, 90_000, 90_000);

        assertThat(Batches.produce(batch).records()).hasSize(2);
        assertThatThrownBy(() -> Batches.produce(batch, limit(100_000)))
                .isInstanceOf(RecordTooLargeException.class);
    }

    @Test
    void noConfigRaisesTheLimitOfTheNode() {
        assertThatThrownBy(() -> Batches.produce(sized(Compression.NONE, 2 << 20), limit(9 << 20)))
                .isInstanceOf(RecordTooLargeException.class)
                .hasMessageContaining("1048576 bytes");
    }

    @Test
    void recordWithMoreHeadersThanReadersShouldDecodeIsRefused() {
        var headers = new Header[RecordFormat.HEADERS_MAX + 1];
        Arrays.fill(headers, new RecordHeader("", null));
        var batch =
                MemoryRecords.withRecords(
                        Compression.NONE, new SimpleRecord(1, (byte[]) null, null, headers));
        var rules = new BatchRules(limit(9 << 20), 0, 9 << 20, 9 << 20, NOW, true);
        var decompression = new Decompression(ReusedArray.unplanned());

        assertThatThrownBy(
                        () ->
                                ProducedBatch.Measured.of(batch, rules, decompression)
                                        .convert(rules, decompression))
                .hasMessageContaining("at most 524288 headers");
    }

    @Test
    void unusualTimestampsComeBackAsTheyWereSent() {
        long[] sent = {-1, -1, 7, -2, -86_400_000, 0, -1, Long.MIN_VALUE / 2, Long.MAX_VALUE};

        ProducedBatch batch =
                Batches.produce(
                        dated(sent), Map.of("message.timestamp.after.max.ms", "" + Long.MAX_VALUE));
        MemoryRecords fetched = Batches.fetch(batch, 1 << 20);

        assertThat(fetched.records())
                .extracting(Record::timestamp)
                .isEqualTo(Arrays.stream(sent).boxed().toList());
        assertThat(fetched.records()).allMatch(record -> record.headers().length == 0);
        assertThat(Batches.decode(batch.records().get(3)))
                .isEqualTo(TopicRecord.of(null, null).withHeader("walrus.timestamp", "-2"));
    }

    @Test
    void producersHeaderOfTheSameNameIsKept() {
        Header[] own = {new RecordHeader("walrus.timestamp", new byte[] {'-', '5'})};
        SimpleRecord[] sent = {
            new SimpleRecord(-1, new byte[1], null, own),
            new SimpleRecord(3, new byte[1], null, own)
        };

        ProducedBatch batch = Batches.produce(MemoryRecords.withRecords(Compression.NONE, sent));

        assertThat(Batches.recordsOf(Batches.fetch(batch, 1_000))).containsExactly(sent);
    }

    @Test
    void producersHeaderCannotReplaceTheTimeOfTheAppend() {
        Header[] own = {new RecordHeader("walrus.timestamp", new byte[] {'-', '5'})};
        var batch =
                MemoryRecords.withRecords(
                        Compression.NONE, new SimpleRecord(3, new byte[1], null, own));

        assertThatThrownBy(
                        () ->
                                Batches.produce(
                                        batch, Map.of("message.timestamp.type", "LogAppendTime")))
                .hasMessageContaining("walrus.timestamp is reserved");
    }

    @Test
    void refusalNamesTheRecordsWhoseTimestampsAreOutOfRange() {
        var limits =
                Map.of(
                        "message.timestamp.before.max.ms",
                        "10",
                        "message.timestamp.after.max.ms",
                        "20");

        assertRefused(
                dated(NOW - 11, NOW - 10, -1, NOW + 20, NOW + 21),
                limits,
                Errors.INVALID_TIMESTAMP,
                0,
                4);
    }

    @Test
    void refusalNamesTheRecordsThatACompactedTopicNeedsKeysFor() {
        var keyed = new SimpleRecord(1, new byte[0], new byte[1]);
        var batch =
                MemoryRecords.withRecords(
                        Compression.NONE, keyed, new SimpleRecord(1, new byte[1]), keyed);

        assertRefused(batch, Map.of("cleanup.policy", "delete,compact"), Errors.INVALID_RECORD, 1);
    }

    @Test
    void eachAppendTimeHasABatchOfItsOwnAndEarlierRecordsKeepTheirType() {
        ByteBuffer created = Batches.produce(dated(5)).records().get(0);
        ByteBuffer appended =
                Batches.produce(
                                dated(Long.MAX_VALUE),
                                Map.of("message.timestamp.type", "LogAppendTime"))
                        .records()
                        .get(0);
        var fetched = new FetchedRecords(new DirectBuffers(0), 0, RecordSink.Isolation.COMMITTED);
        fetched.limit(1_000, 0, 4);
        fetched.useAppendTime(true);
        fetched.startBatch(0, 1);

        fetched.offer(0, 10, Batches.stored(created));
        for (long millis : List.of(10L, 10L, 11L)) {
            fetched.offer(fetched.nextOffset(), millis, Batches.stored(appended));
        }

        assertThat(fetched.build().records())
                .extracting(Record::timestamp)
                .containsExactly(5L, 10L, 10L, 11L);
        assertThat(fetched.build().batches())
                .extracting(RecordBatch::timestampType)
                .containsExactly(
                        TimestampType.CREATE_TIME,
                        TimestampType.LOG_APPEND_TIME,
                        TimestampType.LOG_APPEND_TIME);
    }

    private static void assertRefused(
            MemoryRecords batch, Map<String, String> configs, Errors error, Integer... indexes) {
        assertThatThrownBy(() -> Batches.produce(batch, configs))
                .isInstanceOfSatisfying(
                        BatchRules.InvalidRecords.class,
                        refused -> {
                            assertThat(refused.error).isEqualTo(error);
                            assertThat(refused.records)
                                    .extracting(BatchIndexAndErrorMessage::batchIndex)
                                    .containsExactly(indexes);
                        });
    }

    private static Map<String, String> limit(int bytes) {
        return Map.of("max.message.bytes", Integer.toString(bytes));
    }

    private static MemoryRecords sized(Compression compression, int... valueBytes) {
        var records = new ArrayList<SimpleRecord>();
        for (int bytes : valueBytes) {
            records.add(new SimpleRecord(1, new byte[bytes]));
        }
        return MemoryRecords.withRecords(compression, records.toArray(SimpleRecord[]::new));
    }

    /** Kafka's own builder refuses times before 1970, which other clients do send. */
    private static MemoryRecords dated(long... timestamps) {
        ByteBuffer body = ByteBuffer.allocate(20 * timestamps.length);
        for (int i = 0; i < timestamps.length; i++) {
            long delta = timestamps[i] - Batches.BASE_MILLIS;
            ByteUtils.writeVarint(5 + ByteUtils.sizeOfVarlong(delta), body);
            ByteUtils.writeVarlong(delta, body.put((byte) 0));
            for (int field : new int[] {i, -1, -1, 0}) {
                ByteUtils.writeVarint(field, body);
            }
        }
        return Batches.around(
                CompressionType.NONE,
                timestamps.length,
                Arrays.copyOf(body.array(), body.position()));
    }
}
