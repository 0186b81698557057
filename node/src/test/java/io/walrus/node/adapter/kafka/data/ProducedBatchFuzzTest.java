package io.walrus.node.adapter.kafka.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.fuzz.Corpus;
import io.walrus.fuzz.Fuzzed;
import io.walrus.node.storage.format.BatchPayloads;
import io.walrus.protocol.TopicRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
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
        if (batch.records() instanceof BatchPayloads whole) {
            assertThat(whole).isEqualTo(Batches.produce(sent, Map.of(), false).records());
            assertThat(Batches.recordsOf(MemoryRecords.readableRecords(whole.batch().kafkaBatch())))
                    .isEqualTo(Batches.recordsOf(Batches.fetch(batch, 2 << 20)));
        }
        List<TopicRecord> stored = batch.records().stream().map(Batches::decode).toList();
        var again = new ArrayList<ByteBuffer>();
        MemoryRecords fetched = Batches.fetch(batch, 2 << 20);
        int position = 0;
        for (var one : fetched.batches()) {
            var alone =
                    MemoryRecords.readableRecords(
                            fetched.buffer().slice(position, one.sizeInBytes()));
            again.addAll(Batches.produce(alone, Map.of("max.message.bytes", "2000000")).records());
            position += one.sizeInBytes();
        }
        assertThat(stored).hasSize(input[1]);
        assertThat(again.stream().map(Batches::decode)).containsExactlyElementsOf(stored);
    }
}
