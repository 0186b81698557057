package io.walrus.node.adapter.kafka.data;

import io.walrus.internal.KafkaBatch;
import io.walrus.internal.KafkaRecordReader;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TopicSettings;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.task.NodeMemory;
import io.walrus.protocol.internal.TopicOption;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.internals.ByteUtils;

/**
 * What a producer's batch must comply with, according to its topic's configs and the node's limits.
 *
 * @param settings the configs that are set on the topic
 * @param sentBytesDefault the default of {@code max.message.bytes}
 * @param bytesMax the limit of the records after decompression
 * @param memoryBytesMax the limit of {@link ProducedBatch.Measured#convertedBytes}
 * @param nowMillis the time with which timestamps are compared
 * @param storesBatches whether all nodes can read a batch that is stored whole
 */
record BatchRules(
        Map<String, String> settings,
        int sentBytesDefault,
        int bytesMax,
        long memoryBytesMax,
        long nowMillis,
        boolean storesBatches) {

    /** A reply names at most this many of a batch's invalid records. */
    private static final int NAMED_RECORDS_MAX = 1_000;

    /**
     * Refuses a batch and names the records that are to blame, so a producer can tell them apart.
     */
    static final class InvalidRecords extends ApiException {
        private static final long serialVersionUID = 1;

        final Errors error;
        final transient List<BatchIndexAndErrorMessage> records;

        private InvalidRecords(Errors error, List<BatchIndexAndErrorMessage> records) {
            super(records.get(0).batchIndexErrorMessage());
            this.error = error;
            this.records = records;
        }
    }

    static BatchRules of(TopicMetadata partition, KafkaServices services) {
        NodeMemory memory = services.memory();
        return new BatchRules(
                partition.settings(),
                services.options().messageBytesDefault(),
                memory.recordBytesMax(),
                memory.budget(NodeMemory.Use.REQUESTS).limitBytes(),
                services.scheduler().currentTimeMillis(),
                services.metadata().view().featureLevel() >= FeatureLevel.SAFEGUARDS);
    }

    boolean keepsTimestamps() {
        return !TopicSettings.usesAppendTime(settings);
    }

    /** Whether the cluster and the topic let a batch be stored as it was sent. */
    boolean keepsWhole(boolean isCompressed) {
        return storesBatches
                && keepsTimestamps()
                && (!isCompressed || TopicSettings.isCompressionEnabled(settings));
    }

    /** Whether all records would pass {@link #checkRecords} and {@link #checkRecord}. */
    boolean admits(KafkaBatch batch) {
        return (batch.hasAllKeys() || !TopicSettings.isCompacted(settings))
                && batch.timestampMin() >= timestampMin()
                && batch.timestampMax() <= timestampMax()
                && batch.recordBytesMax() <= bytesMax
                && !exceedsDefault(batch.recordBytesMax(), batch.sent().data().remaining());
    }

    /** Checks the size of a batch as it was sent, which is after compression. */
    void checkSent(int sentBytes) {
        long limit = TopicOption.MESSAGE_BYTES_MAX.numberIn(settings);
        if (sentBytes > limit) {
            throw tooLarge(sentBytes, limit);
        }
    }

    /**
     * Checks a converted record. A topic without {@code max.message.bytes} takes a batch above the
     * default if each of its records is within it, because version 0.2.0 did.
     */
    void checkRecord(int recordBytes, int sentBytes) {
        if (exceedsDefault(recordBytes, sentBytes)) {
            throw tooLarge(sentBytes, sentBytesDefault);
        }
        if (recordBytes > bytesMax) {
            throw new RecordTooLargeException(
                    "a record may have at most %d bytes after decompression, found %d"
                            .formatted(bytesMax, recordBytes));
        }
    }

    private static RecordTooLargeException tooLarge(int sentBytes, long limit) {
        return new RecordTooLargeException(
                "the batch has %d bytes, but the topic's max.message.bytes is %d; raise that config, or compress the batch"
                        .formatted(sentBytes, limit));
    }

    /**
     * Checks the timestamps and keys of a batch's uncompressed records.
     *
     * @return how many of the timestamps are negative
     * @throws InvalidRecords if any record breaks a rule
     */
    int checkRecords(ByteBuffer in, int count, long baseTimestamp) {
        boolean needsKeys = TopicSettings.isCompacted(settings);
        boolean keepsTimestamps = keepsTimestamps();
        long earliest = timestampMin();
        long latest = timestampMax();
        var invalid = new ArrayList<BatchIndexAndErrorMessage>(0);
        Errors error = Errors.INVALID_RECORD;
        int negative = 0;
        for (int i = 0; i < count && invalid.size() < NAMED_RECORDS_MAX; i++) {
            int end =
                    KafkaRecordReader.checked(ByteUtils.readVarint(in), in.remaining())
                            + in.position();
            in.get();
            long timestamp = baseTimestamp + ByteUtils.readVarlong(in);
            ByteUtils.readVarint(in);
            if (needsKeys && ByteUtils.readVarint(in) < 0) {
                invalid.add(
                        errorAt(
                                i,
                                "a record needs a key if the topic's cleanup.policy has compact"));
            } else if (keepsTimestamps
                    && timestamp != RecordBatch.NO_TIMESTAMP
                    && (timestamp < earliest || timestamp > latest)) {
                error = Errors.INVALID_TIMESTAMP;
                invalid.add(errorAt(i, outOfRange(timestamp, earliest, latest)));
            }
            negative += timestamp < 0 ? 1 : 0;
            in.position(end);
        }
        if (!invalid.isEmpty()) {
            throw new InvalidRecords(error, invalid);
        }
        return negative;
    }

    private boolean exceedsDefault(int recordBytes, int sentBytes) {
        return recordBytes > sentBytesDefault
                && sentBytes > sentBytesDefault
                && !settings.containsKey(TopicSettings.MESSAGE_BYTES_MAX);
    }

    private long timestampMin() {
        return nowMillis - TopicOption.TIMESTAMP_BEFORE_MILLIS_MAX.numberIn(settings);
    }

    private long timestampMax() {
        return nowMillis
                + Math.min(
                        TopicOption.TIMESTAMP_AFTER_MILLIS_MAX.numberIn(settings),
                        Long.MAX_VALUE - nowMillis);
    }

    private static String outOfRange(long timestamp, long earliest, long latest) {
        return timestamp < earliest
                ? "a record's timestamp must be at least %d, found %d; see the topic's %s"
                        .formatted(earliest, timestamp, TopicSettings.TIMESTAMP_BEFORE_MILLIS_MAX)
                : "a record's timestamp must be at most %d, found %d; see the topic's %s"
                        .formatted(latest, timestamp, TopicSettings.TIMESTAMP_AFTER_MILLIS_MAX);
    }

    private static BatchIndexAndErrorMessage errorAt(int index, String message) {
        return new BatchIndexAndErrorMessage()
                .setBatchIndex(index)
                .setBatchIndexErrorMessage(message);
    }
}
