package io.walrus.node.adapter.kafka.data;

import io.walrus.internal.KafkaBatch;
import io.walrus.internal.KafkaRecordReader;
import io.walrus.internal.NegativeTimestamps;
import io.walrus.internal.WholeBatch;
import io.walrus.node.storage.format.BatchPayloads;
import io.walrus.node.storage.format.Payloads;
import io.walrus.node.storage.format.ProducerEpoch;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.task.NodeMemory;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * A Kafka record batch, ready to be appended.
 *
 * <p>A usual batch is checked in one pass and stays whole, as {@link BatchPayloads}. Any other is
 * converted to entries in {@link RecordFormat}. Only the conversion refuses records, so a producer
 * gets the same error at every feature level.
 *
 * @param records the encoded records, each with room for its entry header
 * @param first identifies the producer and the first record, if the producer is idempotent
 */
record ProducedBatch(List<ByteBuffer> records, ProducerSequence first, Sender sender) {

    /** A record has at least a length, attributes, two deltas, two lengths and a header count. */
    private static final int RECORD_BYTES_MIN = 7;

    /** With fewer records, the header of a batch costs more than converting them. */
    private static final int WHOLE_RECORDS_MIN = 8;

    /** What the batch's header said about its producer. */
    record Sender(long producerId, short epoch, boolean isTransactional) {}

    /**
     * A batch that is checked and measured, but not converted yet. Its methods throw an {@link
     * org.apache.kafka.common.errors.ApiException} with the error for the producer.
     *
     * @param stored the batch, with its position after the header
     */
    record Measured(
            DefaultRecordBatch batch, ByteBuffer stored, Decompression.Size size, int count) {

        /** Measures the only batch of some records, without allocating memory for its size. */
        static Measured of(MemoryRecords records, BatchRules rules, Decompression decompression) {
            return orCorrupt(() -> measure(records, rules, decompression));
        }

        /** An estimate of the heap that the converted records occupy. */
        long convertedBytes() {
            return size.bytes + (long) count * (growthBytes(batch) + NodeMemory.OBJECT_BYTES);
        }

        /**
         * The memory to reserve until the batch is stored, with the copies that forward or store
         * it.
         */
        long memoryBytes() {
            return convertedBytes() + (NodeMemory.COPIES - 1L) * size.bytes;
        }

        /**
         * Call it once, and in the order of the request's batches, because it may overwrite the
         * header and what precedes it.
         */
        ProducedBatch convert(BatchRules rules, Decompression decompression) {
            return orCorrupt(() -> keepOrConvert(rules, decompression));
        }

        private ProducedBatch keepOrConvert(BatchRules rules, Decompression decompression) {
            var sender =
                    new Sender(batch.producerId(), batch.producerEpoch(), batch.isTransactional());
            Decompression.Plain plain = decompression.recordsOf(batch, stored.duplicate(), size);
            if (plain.isPortable() && rules.keepsWhole(batch.isCompressed()) && gainsWhole(rules)) {
                Optional<KafkaBatch> usual = inspect(plain.records()).filter(rules::admits);
                if (usual.isPresent()) {
                    ProducerSequence first = sequenceOf(batch);
                    ByteBuffer encoded = usual.get().encodeInPlace(roomBytes(batch));
                    return new ProducedBatch(new BatchPayloads(encoded), first, sender);
                }
            }
            List<ByteBuffer> records = ProducedBatch.convert(plain.records(), batch, rules);
            return new ProducedBatch(records, sequenceOf(batch), sender);
        }

        /** Padding would take space that neither the reservation nor a topic's size counts. */
        private boolean gainsWhole(BatchRules rules) {
            boolean shrinks = WholeBatch.HEAD_BYTES + batch.sizeInBytes() < size.bytes;
            boolean isPadded = stored.remaining() > size.bytes + size.bytes / 8;
            return (shrinks || (count >= WHOLE_RECORDS_MIN && !isPadded))
                    && convertedBytes() <= BatchPayloads.expandedBytesMax(rules.memoryBytesMax());
        }

        private Optional<KafkaBatch> inspect(ByteBuffer records) {
            try {
                return KafkaBatch.inspect(stored.slice(0, stored.limit()), records);
            } catch (IllegalArgumentException malformed) {
                return Optional.empty();
            }
        }
    }

    private static Measured measure(
            MemoryRecords records, BatchRules rules, Decompression decompression) {
        if (!(records.firstBatch() instanceof DefaultRecordBatch batch)) {
            throw new InvalidRecordException("expected a record batch of format version 2");
        }
        rules.checkSent(batch.sizeInBytes());
        batch.ensureValid();
        ByteBuffer stored =
                records.buffer()
                        .slice()
                        .limit(batch.sizeInBytes())
                        .position(DefaultRecordBatch.RECORD_BATCH_OVERHEAD);
        int count = countOf(batch);
        Decompression.Size size = decompression.measure(batch, stored, rules.bytesMax());
        if (count > size.bytes / RECORD_BYTES_MIN) {
            throw new InvalidRecordException(
                    "%d records cannot fit in %d bytes".formatted(count, size.bytes));
        }
        if (count > RecordCommand.BATCH_RECORDS_MAX || size.bytes > rules.bytesMax()) {
            throw new RecordTooLargeException(
                    "a batch may have at most %d records and %d bytes, found %d and %d; lower the producer's batch size"
                            .formatted(
                                    RecordCommand.BATCH_RECORDS_MAX,
                                    rules.bytesMax(),
                                    count,
                                    size.bytes));
        }
        var measured = new Measured(batch, stored, size, count);
        if (measured.convertedBytes() > rules.memoryBytesMax()) {
            throw new RecordTooLargeException(
                    "a batch of %d records with %d bytes needs more memory than this node allows; lower the producer's batch size, or give the node more heap"
                            .formatted(count, size.bytes));
        }
        return measured;
    }

    /** Runs a step that reads a batch. Kafka's classes trust the lengths that they find in it. */
    static <T> T orCorrupt(Supplier<T> step) {
        try {
            return step.get();
        } catch (KafkaRecordReader.InvalidRecord invalid) {
            throw new InvalidRecordException(invalid.getMessage(), invalid);
        } catch (BufferUnderflowException
                | IllegalArgumentException
                | IndexOutOfBoundsException malformed) {
            throw new CorruptRecordException("the batch is malformed: " + malformed, malformed);
        }
    }

    private static int roomBytes(DefaultRecordBatch batch) {
        return batch.isTransactional() ? Payloads.TRANSACTIONAL_ROOM_BYTES : Payloads.ROOM_BYTES;
    }

    /** The most by which a record grows: the room for its header, and its timestamp. */
    private static int growthBytes(DefaultRecordBatch batch) {
        return roomBytes(batch) + Long.BYTES;
    }

    private static int countOf(DefaultRecordBatch batch) {
        if (batch.isControlBatch()) {
            throw new InvalidRecordException(
                    "expected records, found a control batch; end a transaction with EndTxn");
        }
        int count = batch.countOrNull();
        long offsets = batch.lastOffset() - batch.baseOffset() + 1;
        if (count < 1 || count != offsets) {
            throw new InvalidRecordException(
                    "expected at least one record and one offset for each, found %d records and %d offsets"
                            .formatted(count, offsets));
        }
        return count;
    }

    private static ProducerSequence sequenceOf(DefaultRecordBatch batch) {
        if (!batch.hasProducerId()) {
            return ProducerSequence.NONE;
        }
        if (batch.baseSequence() < 0 || batch.producerEpoch() < 0) {
            throw new InvalidRecordException(
                    "expected a sequence number and an epoch of at least 0, found %d and %d"
                            .formatted(batch.baseSequence(), batch.producerEpoch()));
        }
        return new ProducerEpoch(batch.producerId(), batch.producerEpoch())
                .at(batch.baseSequence());
    }

    private static List<ByteBuffer> convert(
            ByteBuffer in, DefaultRecordBatch batch, BatchRules rules) {
        int count = batch.countOrNull();
        long baseTimestamp = batch.baseTimestamp();
        int sentBytes = batch.sizeInBytes();
        boolean keepsTimestamps = rules.keepsTimestamps();
        int negative = rules.checkRecords(in.duplicate(), count, baseTimestamp);
        var records = new ArrayList<ByteBuffer>(count);
        ByteBuffer out =
                ByteBuffer.allocate(
                        in.remaining()
                                + count * growthBytes(batch)
                                + negative * NegativeTimestamps.BYTES_MAX);
        var reader = new KafkaRecordReader(in, baseTimestamp);
        int roomBytes = roomBytes(batch);
        for (int i = 0; i < count; i++) {
            reader.next();
            int start = out.position() + roomBytes;
            reader.convert(out.position(start), keepsTimestamps);
            rules.checkRecord(out.position() - start, sentBytes);
            if (!keepsTimestamps
                    && NegativeTimestamps.read(out, start) != NegativeTimestamps.NONE) {
                // A fetch would remove the header, and use it in place of the append time.
                throw new InvalidRecordException(
                        "the header walrus.timestamp is reserved on a topic with LogAppendTime; rename it");
            }
            records.add(ByteBuffer.wrap(out.array(), start, out.position() - start));
        }
        reader.finish();
        return records;
    }
}
