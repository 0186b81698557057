package io.walrus.node.adapter.kafka.data;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.storage.format.EntryHeader;
import io.walrus.node.storage.read.RecordSink;
import io.walrus.node.task.DirectBuffers;
import io.walrus.node.task.ReusedArray;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.TopicRecord;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Builds batches with Kafka's own classes, and sends them through both conversions. */
final class Batches {

    static final long NOW_MILLIS = 1_000_000;

    /** The base timestamp of a batch from {@link #around}. */
    static final long BASE_MILLIS = 5;

    /** The append time of every record. */
    static final long APPENDED_MILLIS = 777;

    private Batches() {}

    static ProducedBatch produce(MemoryRecords records) {
        return produce(records, Map.of());
    }

    /** The node takes 100,000 bytes as sent by default, and 1 MiB after decompression. */
    static ProducedBatch produce(MemoryRecords records, Map<String, String> configs) {
        return produce(records, configs, true);
    }

    static ProducedBatch produce(
            MemoryRecords records, Map<String, String> configs, boolean storesBatches) {
        var rules = new BatchRules(configs, 100_000, 1 << 20, 4 << 20, NOW_MILLIS, storesBatches);
        var decompression = new Decompression(ReusedArray.unplanned());
        return ProducedBatch.Measured.of(records, rules, decompression)
                .convert(rules, decompression);
    }

    /** A batch with a valid header and checksum around any bytes. */
    static MemoryRecords around(CompressionType codec, int count, byte[] body) {
        int size = DefaultRecordBatch.RECORD_BATCH_OVERHEAD + body.length;
        ByteBuffer bytes =
                ByteBuffer.allocate(size).put(DefaultRecordBatch.RECORD_BATCH_OVERHEAD, body);
        DefaultRecordBatch.writeHeader(
                bytes,
                0,
                count - 1,
                size,
                (byte) 2,
                codec,
                TimestampType.CREATE_TIME,
                BASE_MILLIS,
                BASE_MILLIS,
                -1,
                (short) -1,
                -1,
                false,
                false,
                false,
                -1,
                count);
        return MemoryRecords.readableRecords(bytes.clear());
    }

    static MemoryRecords fetch(ProducedBatch batch, int bytesMax) {
        var fetched =
                new FetchedRecords(
                        new DirectBuffers(DirectBuffers.POOLED_BYTES),
                        40,
                        RecordSink.Isolation.COMMITTED);
        fetched.limit(bytesMax, Long.MAX_VALUE, Long.MAX_VALUE / 1_000_000);
        fetched.startBatch(40, 3);
        long offset = 0;
        for (ByteBuffer record : batch.records()) {
            if (!fetched.offer(offset++, APPENDED_MILLIS, stored(record))) {
                break;
            }
        }
        return fetched.build();
    }

    /** The log shows its entries after their headers, in little-endian buffers. */
    static ByteBuffer stored(ByteBuffer record) {
        return EntryHeader.inFrontOf(Buffer.buffer().setBytes(0, record.slice()), 0, true)
                .asReadOnlyBuffer()
                .order(ByteOrder.LITTLE_ENDIAN);
    }

    static List<SimpleRecord> recordsOf(MemoryRecords records) {
        var all = new ArrayList<SimpleRecord>();
        records.batches().forEach(batch -> batch.ensureValid());
        records.records().forEach(record -> all.add(new SimpleRecord(record)));
        return all;
    }

    static TopicRecord decode(ByteBuffer record) {
        return RecordFormat.decode(Buffer.buffer().setBytes(0, record.slice()));
    }
}
