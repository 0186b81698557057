package io.walrus.node.storage.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.node.segment.read.EntryCollector;
import io.walrus.node.segment.read.EntryForm;
import io.walrus.node.storage.Golden;
import io.walrus.node.storage.read.ReadResult;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EntryHeaderTest {

    private static final Buffer VALUE = Buffer.buffer("v");
    private static final TopicRecord RECORD =
            TopicRecord.of("k", "v")
                    .withHeader("h", "x")
                    .withHeader("n", (Buffer) null)
                    .withTimestamp(Instant.ofEpochMilli(1_000))
                    .withNotBefore(Instant.ofEpochMilli(2_000));

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3})
    void eachKindMatchesItsGoldenBytes(int kind) throws IOException {
        ByteBuffer golden = ByteBuffer.wrap(Golden.lines("entries-2.hex").get(kind));
        boolean isRecord = kind >= 2;
        ProducerSequence first = kind % 2 == 0 ? ProducerSequence.NONE : new ProducerSequence(7, 5);
        ByteBuffer payload = Payloads.copyOf(isRecord ? RecordFormat.encode(RECORD) : VALUE);

        assertThat(EntryHeader.wrap(payload, first, 4, isRecord)).isEqualTo(golden);
        assertThat(EntryHeader.markOf(0, golden)).isEqualTo(first.plus(4));
        assertThat(EntryHeader.markOf(0, golden.duplicate().order(ByteOrder.LITTLE_ENDIAN)))
                .isEqualTo(first.plus(4));
        assertThat(collect(EntryForm.PAYLOAD, 0, 0, golden)).isEqualTo(VALUE);
        assertThat(StoredRecord.decode(collect(EntryForm.RECORD, 2, 99, golden)))
                .isEqualTo(new StoredRecord(99, 12, isRecord ? RECORD : TopicRecord.of(VALUE)));
    }

    @Test
    void markOfAKafkaProducerMatchesItsGoldenBytes() throws IOException {
        ByteBuffer golden = ByteBuffer.wrap(Golden.lines("entries-kafka-1.hex").get(0));
        ProducerSequence first = new ProducerEpoch(1, (short) 2).at(9);
        ByteBuffer record = Payloads.copyOf(RecordFormat.encode(TopicRecord.of(VALUE)));

        assertThat(EntryHeader.wrap(record, first, 0, true)).isEqualTo(golden);
        assertThat(EntryHeader.markOf(0, golden)).isEqualTo(first);
    }

    @Test
    void anUnknownKindIsReportedInsteadOfReturned() {
        assertThatThrownBy(
                        () -> collect(EntryForm.PAYLOAD, 8, 0, ByteBuffer.wrap(new byte[] {4, 1})))
                .hasMessageContaining("at offset 8, found kind 4");
    }

    private static Buffer collect(EntryForm form, long offset, long millis, ByteBuffer stored) {
        var collector = EntryCollector.of(form, 1, 1);
        collector.startSegment(
                new SegmentMetadata(
                        1,
                        OptionalLong.of(10),
                        SegmentState.OPEN,
                        1,
                        1,
                        "store",
                        1,
                        List.of(1),
                        OptionalLong.empty()));
        collector.offer(offset, millis, stored);
        var result = new ReadResult(new CursorPosition(1, offset + 1), ReadResult.Stop.LIMIT, 1);
        return collector.finish(CursorPosition.START, result).entries().get(0);
    }
}
