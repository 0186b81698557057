package io.walrus.node.adapter.kafka.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.luben.zstd.ZstdOutputStream;
import io.walrus.internal.BatchCodec;
import io.walrus.node.storage.format.BatchPayloads;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import net.jpountz.lz4.LZ4FrameOutputStream;
import net.jpountz.lz4.LZ4FrameOutputStream.BLOCKSIZE;
import net.jpountz.lz4.LZ4FrameOutputStream.FLG.Bits;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.xerial.snappy.Snappy;

/** Which batches stay as their producer sent them. Kafka's own classes are the reference. */
class WholeProduceTest {

    private static final int COUNT = 500;
    private static final SimpleRecord[] RECORDS = records();
    private static final byte[] PLAIN =
            bodyOf(MemoryRecords.withRecords(Compression.NONE, RECORDS));

    @ParameterizedTest
    @EnumSource
    void usualBatchKeepsItsRecordsAndLosesItsProducer(CompressionType codec) {
        var sent =
                MemoryRecords.withTransactionalRecords(
                        Compression.of(codec).build(), 7, (short) 1, 30, RECORDS);
        sent.batches().forEach(batch -> batch.setMaxTimestamp(TimestampType.LOG_APPEND_TIME, -1));

        var payloads = (BatchPayloads) Batches.produce(sent).records();

        var stored = MemoryRecords.readableRecords(payloads.batch().kafkaBatch());
        RecordBatch header = stored.firstBatch();
        assertThat(bodyOf(stored)).isEqualTo(bodyOf(sent));
        assertThat(Batches.recordsOf(stored)).containsExactly(RECORDS);
        assertThat(header.isTransactional() || header.hasProducerId()).isFalse();
        assertThat(header.maxTimestamp()).isEqualTo(Batches.BASE_MILLIS + 299);
        assertThat(header.lastOffset()).isEqualTo(COUNT - 1);
        assertThat(Batches.produce(sent, Map.of(), false).records())
                .isNotInstanceOf(BatchPayloads.class)
                .isEqualTo(payloads);
    }

    @ParameterizedTest
    @EnumSource
    void kafkaReadsWhatTheSharedCodecWrites(CompressionType codec) {
        assertThat(Batches.recordsOf(Batches.around(codec, COUNT, compress(codec, PLAIN))))
                .containsExactly(RECORDS);
    }

    @ParameterizedTest
    @CsvSource({"38, false", "39, true", "100000, false"})
    void batchThatFillsItsRequestIsNotCopied(int start, boolean isInPlace) {
        var sent =
                MemoryRecords.withTransactionalRecords(Compression.NONE, 7, (short) 1, 30, RECORDS);
        var request = new byte[start + sent.sizeInBytes()];
        ByteBuffer inRequest =
                ByteBuffer.wrap(request).slice(start, sent.sizeInBytes()).put(sent.buffer()).flip();

        ProducedBatch batch = Batches.produce(MemoryRecords.readableRecords(inRequest));

        ProducedBatch copied = Batches.produce(sent);
        ByteBuffer encoded = ((BatchPayloads) batch.records()).encoded();
        assertThat(batch).isEqualTo(copied);
        assertThat(encoded).isEqualTo(((BatchPayloads) copied.records()).encoded());
        Arrays.fill(request, (byte) -1);
        assertThat(encoded.get() == -1).isEqualTo(isInPlace);
    }

    @Test
    void configsAndSizeDecideWhetherItIsConverted() {
        var plain = MemoryRecords.withRecords(Compression.NONE, RECORDS);
        Compression lz4 = Compression.lz4().build();
        var uncompressed = Map.of("compression.type", "uncompressed");

        assertThat(staysWhole(plain, uncompressed)).isTrue();
        assertThat(staysWhole(MemoryRecords.withRecords(lz4, RECORDS), uncompressed)).isFalse();
        assertThat(staysWhole(plain, Map.of("message.timestamp.type", "LogAppendTime"))).isFalse();
        assertThat(staysWhole(MemoryRecords.withRecords(lz4, RECORDS[1]), Map.of())).isFalse();
        assertThat(staysWhole(MemoryRecords.withRecords(lz4, RECORDS[COUNT - 1]), Map.of()))
                .isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "cleanup.policy, compact",
        "message.timestamp.before.max.ms, 999994",
        "message.timestamp.after.max.ms, 0"
    })
    void recordThatBreaksARuleIsStillRefused(String config, String value) {
        SimpleRecord[] records = RECORDS.clone();
        records[9] = new SimpleRecord(Batches.NOW_MILLIS + 1, new byte[1]);
        var sent = MemoryRecords.withRecords(Compression.NONE, records);

        assertThatThrownBy(() -> Batches.produce(sent, Map.of(config, value)))
                .isInstanceOf(BatchRules.InvalidRecords.class);
    }

    @Test
    void oversizedRecordIsStillRefused() {
        SimpleRecord[] records = RECORDS.clone();
        records[9] = new SimpleRecord(1, new byte[100_000]);
        var sent = MemoryRecords.withRecords(Compression.NONE, records);

        assertThatThrownBy(() -> Batches.produce(sent)).isInstanceOf(RecordTooLargeException.class);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "nothing unusual, 0c000000010100, true",
        "attributes, 0c010000010100, false",
        "negative timestamp, 0c000b00010100, false",
        "wrong offset delta, 0c000002010100, false",
        "null as -2, 0c000000030100, false",
        "padded varint, 0e00008000010100, false",
        "overflowing varint, 1400008080808010010100, false",
        "header name that is not UTF-8, 1200000001010202ff01, false"
    })
    void unusualRecordIsConverted(String what, String firstRecord, boolean isWhole) {
        var body = new StringBuilder(firstRecord);
        for (int i = 1; i < 10; i++) {
            body.append("0c0000%02x010100".formatted(2 * i));
        }
        var sent = Batches.around(CompressionType.NONE, 10, HexFormat.of().parseHex(body));

        assertThat(staysWhole(sent, Map.of())).as(what).isEqualTo(isWhole);
    }

    @ParameterizedTest
    @EnumSource(names = {"GZIP", "ZSTD"})
    void severalFramesAreConverted(CompressionType codec) {
        var frames = new ByteArrayOutputStream();
        frames.writeBytes(compress(codec, Arrays.copyOf(PLAIN, 100)));
        frames.writeBytes(compress(codec, Arrays.copyOfRange(PLAIN, 100, PLAIN.length)));

        assertThat(staysWhole(codec, frames.toByteArray())).isFalse();
    }

    @ParameterizedTest
    @EnumSource(names = {"GZIP", "LZ4"})
    void trailingByteIsConverted(CompressionType codec) {
        byte[] frame = compress(codec, PLAIN);

        assertThat(staysWhole(codec, Arrays.copyOf(frame, frame.length + 1))).isFalse();
    }

    @Test
    void snappyWithoutFramingStaysWhole() throws IOException {
        assertThat(staysWhole(CompressionType.SNAPPY, Snappy.compress(PLAIN))).isTrue();
    }

    @Test
    void lz4StaysWholeOnlyIfItsChecksumsAreRight() throws IOException {
        var bytes = new ByteArrayOutputStream();
        Bits[] flags = {
            Bits.BLOCK_INDEPENDENCE, Bits.BLOCK_CHECKSUM, Bits.CONTENT_SIZE, Bits.CONTENT_CHECKSUM
        };
        try (var out = new LZ4FrameOutputStream(bytes, BLOCKSIZE.SIZE_4MB, PLAIN.length, flags)) {
            out.write(PLAIN);
        }
        byte[] frame = bytes.toByteArray();
        assertThat(staysWhole(CompressionType.LZ4, frame)).isTrue();

        // Kafka's Java client ignores the last checksum, but other clients do not.
        frame[frame.length - 1]++;
        assertThat(staysWhole(CompressionType.LZ4, frame)).isFalse();

        frame[frame.length - 1]--;
        frame[frame.length - 9]++;
        assertThatThrownBy(() -> staysWhole(CompressionType.LZ4, frame))
                .isInstanceOf(CorruptRecordException.class);
    }

    @ParameterizedTest
    @CsvSource({"15, true", "23, true", "24, false"})
    void zstdStaysWholeOnlyIfEveryNodeSupportsItsWindow(int windowLog, boolean isWhole)
            throws IOException {
        var bytes = new ByteArrayOutputStream();
        try (var out = new ZstdOutputStream(bytes)) {
            out.setWindowLog(windowLog).write(PLAIN);
        }

        assertThat(staysWhole(CompressionType.ZSTD, bytes.toByteArray())).isEqualTo(isWhole);
    }

    private static boolean staysWhole(CompressionType codec, byte[] body) {
        return staysWhole(Batches.around(codec, COUNT, body), Map.of());
    }

    private static boolean staysWhole(MemoryRecords sent, Map<String, String> configs) {
        List<ByteBuffer> payloads = Batches.produce(sent, configs).records();
        assertThat(payloads).isEqualTo(Batches.produce(sent, configs, false).records());
        return payloads instanceof BatchPayloads;
    }

    private static SimpleRecord[] records() {
        var random = new Random(1);
        Header[] headers = {new RecordHeader("größe", new byte[127]), new RecordHeader("", null)};
        var records = new SimpleRecord[COUNT];
        for (int i = 0; i < COUNT; i++) {
            byte[] key = i % 3 == 0 ? null : new byte[i / 2];
            byte[] value =
                    i % 7 == 0 ? null : (random.nextInt(99) + ",").repeat(i / 3).getBytes(UTF_8);
            records[i] =
                    new SimpleRecord(
                            Batches.BASE_MILLIS + i % 300,
                            key,
                            value,
                            Arrays.copyOf(headers, i / 2 % 3));
        }
        return records;
    }

    private static byte[] compress(CompressionType codec, byte[] plain) {
        return bytesOf(BatchCodec.withId(codec.id).compress(ByteBuffer.wrap(plain)));
    }

    private static byte[] bodyOf(MemoryRecords batch) {
        return bytesOf(batch.buffer().position(DefaultRecordBatch.RECORD_BATCH_OVERHEAD));
    }

    private static byte[] bytesOf(ByteBuffer buffer) {
        var bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return bytes;
    }
}
