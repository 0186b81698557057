package io.walrus.node.kafka.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.fuzz.Corpus;
import io.walrus.fuzz.Fuzzed;
import io.walrus.protocol.TopicRecord;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Test;

final class ProducedBatchFuzzTest {

    @Test
    void anyBatchIsConvertedOrRefused() {
        Corpus.of(getClass(), "fuzz-batches").feed(ProducedBatchFuzzTest::isConvertedOrRefused);
    }

    /** The input is a codec, a number of records, and the bytes after the header of the batch. */
    @Fuzzed("fuzz-batches")
    private static void isConvertedOrRefused(byte[] input) {
        if (input.length < 2) {
            return;
        }
        MemoryRecords sent =
                Batches.around(
                        CompressionType.forId(Math.floorMod(input[0], 5)),
                        input[1],
                        Arrays.copyOfRange(input, 2, input.length));
        ProducedBatch batch;
        try {
            batch = Batches.produce(sent);
        } catch (ApiException refused) {
            assertThat(refused.getMessage()).isNotBlank();
            return;
        }
        List<TopicRecord> stored = batch.records().stream().map(Batches::decode).toList();
        ProducedBatch again = Batches.produce(Batches.fetch(batch, 2 << 20));
        assertThat(stored).hasSize(input[1]);
        assertThat(again.records().stream().map(Batches::decode))
                .containsExactlyElementsOf(
                        stored.stream().map(ProducedBatchFuzzTest::dated).toList());
    }

    private static TopicRecord dated(TopicRecord record) {
        return record.timestampMillis() == TopicRecord.NO_TIME
                ? record.withTimestamp(Instant.ofEpochMilli(Batches.APPENDED_MILLIS))
                : record;
    }
}
