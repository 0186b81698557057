package io.walrus.node.adapter.kafka.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.storage.format.ProducerEpoch;
import io.walrus.protocol.TopicRecord;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class BatchConversionTest {

    private static final SimpleRecord[] RECORDS = {
        new SimpleRecord(1_000, bytes("key"), bytes("value")),
        new SimpleRecord(3, bytes(""), bytes("")),
        new SimpleRecord(999_999, bytes("k".repeat(300)), null),
        new SimpleRecord(
                0,
                null,
                bytes("v".repeat(70_000)),
                new Header[] {
                    new RecordHeader("trace", bytes("t".repeat(127))),
                    new RecordHeader("trace", null),
                    new RecordHeader("größe", bytes(""))
                })
    };

    @ParameterizedTest
    @EnumSource(CompressionType.class)
    void consumerGetsWhatTheProducerSent(CompressionType codec) {
        ProducedBatch batch =
                Batches.produce(MemoryRecords.withRecords(Compression.of(codec).build(), RECORDS));

        MemoryRecords fetched = Batches.fetch(batch, 1 << 20);

        assertThat(Batches.recordsOf(fetched)).containsExactly(RECORDS);
        assertThat(fetched.records())
                .extracting(record -> record.offset())
                .containsExactly(40L, 41L, 42L, 43L);
        assertThat(fetched.firstBatch().partitionLeaderEpoch()).isEqualTo(3);
        assertThat(fetched.firstBatch().maxTimestamp()).isEqualTo(999_999);
    }

    @Test
    void nativeReaderGetsWhatTheProducerSent() {
        List<ByteBuffer> records =
                Batches.produce(MemoryRecords.withRecords(Compression.NONE, RECORDS)).records();

        assertThat(Batches.decode(records.get(2)))
                .isEqualTo(
                        TopicRecord.of("k".repeat(300), null)
                                .withTimestamp(Instant.ofEpochMilli(999_999)));
        assertThat(Batches.decode(records.get(3)))
                .isEqualTo(
                        TopicRecord.of(null, "v".repeat(70_000))
                                .withTimestamp(Instant.EPOCH)
                                .withHeader("trace", "t".repeat(127))
                                .withHeader("trace", (Buffer) null)
                                .withHeader("größe", ""));
    }

    @Test
    void recordWithoutATimestampComesBackWithoutOne() {
        ProducedBatch batch =
                Batches.produce(
                        MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(bytes("v"))));

        assertThat(Batches.recordsOf(Batches.fetch(batch, 100)))
                .containsExactly(new SimpleRecord(-1, bytes("v")));
    }

    @Test
    void fetchKeepsItsLimitExceptForAFirstRecord() {
        ProducedBatch batch = Batches.produce(MemoryRecords.withRecords(Compression.NONE, RECORDS));

        assertThat(Batches.recordsOf(Batches.fetch(batch, 1))).containsExactly(RECORDS[0]);
        assertThat(Batches.recordsOf(Batches.fetch(batch, 1_000))).hasSize(3);
    }

    @Test
    void eachEpochOfAProducerIsAnotherProducer() {
        assertThat(
                        Stream.of(
                                producer(0, 0),
                                producer(0, 1),
                                producer(1, 0),
                                producer(ProducerEpoch.ID_END - 1, Short.MAX_VALUE)))
                .doesNotHaveDuplicates()
                .allMatch(id -> id > 0);
    }

    @ParameterizedTest
    @EnumSource(value = CompressionType.class, names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    void compressionBombIsRefused(CompressionType codec) {
        var bomb =
                MemoryRecords.withRecords(
                        Compression.of(codec).build(), new SimpleRecord(new byte[4 << 20]));

        assertThatThrownBy(() -> Batches.produce(bomb))
                .isInstanceOf(RecordTooLargeException.class)
                .hasMessageContaining("more than 1048576 bytes once it is decompressed");
    }

    @Test
    void snappyBlockThatClaimsGigabytesIsRefusedBeforeItIsAllocated() {
        var bomb = Batches.around(CompressionType.SNAPPY, 1, new byte[] {-1, -1, -1, -1, 7, 0, 0});

        assertThatThrownBy(() -> Batches.produce(bomb)).isInstanceOf(RecordTooLargeException.class);
    }

    @Test
    void invalidBatchesGetKafkasErrors() {
        var flipped = MemoryRecords.withRecords(Compression.NONE, RECORDS);
        flipped.buffer().put(100, (byte) 1);

        assertThatThrownBy(() -> Batches.produce(flipped))
                .isInstanceOf(CorruptRecordException.class);
        assertThatThrownBy(
                        () ->
                                Batches.produce(
                                        Batches.around(
                                                CompressionType.NONE,
                                                Integer.MAX_VALUE,
                                                new byte[7])))
                .isInstanceOf(InvalidRecordException.class);
        assertThatThrownBy(
                        () ->
                                Batches.produce(
                                        MemoryRecords.withRecords(
                                                Compression.NONE,
                                                new SimpleRecord(new byte[100_001]))))
                .isInstanceOf(RecordTooLargeException.class);
        assertThatThrownBy(
                        () ->
                                Batches.produce(
                                        MemoryRecords.withRecords(
                                                Compression.NONE,
                                                new SimpleRecord(Long.MAX_VALUE, bytes("v")))))
                .hasMessageContaining("message.timestamp.after.max.ms");
        assertThatThrownBy(
                        () ->
                                Batches.produce(
                                        MemoryRecords.withEndTransactionMarker(
                                                1,
                                                (short) 0,
                                                new EndTransactionMarker(
                                                        ControlRecordType.COMMIT, 0))))
                .hasMessageContaining("found a control batch");
    }

    private static long producer(long id, int epoch) {
        return Batches.produce(
                        MemoryRecords.withIdempotentRecords(
                                Compression.NONE, id, (short) epoch, 0, RECORDS[0]))
                .first()
                .producer();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}
