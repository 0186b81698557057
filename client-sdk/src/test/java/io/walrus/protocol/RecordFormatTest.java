package io.walrus.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.vertx.core.buffer.Buffer;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.HexFormat;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RecordFormatTest {

    @Property(tries = 300)
    void encodedRecordsAreDecodedUnchanged(
            @ForAll("records") TopicRecord record, @ForAll long appended, @ForAll long offset) {
        var stored = new StoredRecord(appended, offset, record);

        assertThat(RecordFormat.decode(RecordFormat.encode(record))).isEqualTo(record);
        assertThat(StoredRecord.decode(stored.encode())).isEqualTo(stored);
    }

    @Property(tries = 300)
    void valueIsFoundWithoutDecoding(@ForAll("records") TopicRecord record) {
        Buffer stored = new StoredRecord(1, 2, record).encode();

        int start =
                RecordFormat.valueStart(
                        ByteBuffer.wrap(stored.getBytes()), StoredRecord.PREFIX_BYTES);

        assertThat(stored.getBuffer(start, stored.length())).isEqualTo(record.payload());
    }

    @Test
    void layoutIsFixed() {
        TopicRecord record =
                TopicRecord.of("k", "v")
                        .withTimestamp(Instant.ofEpochMilli(1))
                        .withNotBefore(Instant.ofEpochMilli(2))
                        .withHeader("a", "b")
                        .withHeader("n", (Buffer) null);

        assertThat(HexFormat.of().formatHex(RecordFormat.encode(record).getBytes()))
                .isEqualTo(
                        "0f"
                                + "0000000000000001"
                                + "0000000000000002"
                                + "016b"
                                + "02"
                                + "01610262"
                                + "016e00"
                                + "76");
    }

    @ParameterizedTest
    @CsvSource({
        "'', expected 1 more bytes",
        "20, expected flags from 0 to 31",
        "010000, expected 8 more bytes",
        "02ffffffffffffffff, expected a time in 1970 or later",
        "04056b, expected 5 more bytes",
        "04ffffffff07, expected 2147483647 more bytes",
        "04ffffffff0f, is not below 2^31",
        "04808080808000, is not below 2^31",
        "08ffffffff070000, expected 1 more bytes",
        "1076, flagged as null"
    })
    void malformedRecordIsRefusedWithTheReason(String hex, String reason) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> RecordFormat.decode(Buffer.buffer(HexFormat.of().parseHex(hex))))
                .withMessageContaining(reason);
    }

    @Test
    void storedRecordNeedsMoreThanItsPrefix() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> StoredRecord.decode(Buffer.buffer(new byte[16])))
                .withMessageContaining("got 16");
    }

    @Provide
    Arbitrary<TopicRecord> records() {
        return anyRecord();
    }

    static Arbitrary<TopicRecord> anyRecord() {
        Arbitrary<Buffer> bytes =
                Arbitraries.bytes()
                        .array(byte[].class)
                        .ofMaxSize(300)
                        .map(Buffer::buffer)
                        .injectNull(0.3);
        Arbitrary<Long> time =
                Arbitraries.oneOf(
                        Arbitraries.just(TopicRecord.NO_TIME),
                        Arbitraries.longs().greaterOrEqual(0));
        Arbitrary<String> name = Arbitraries.strings().withChars("aZ \u00e9\u20ac").ofMaxLength(70);
        return Combinators.combine(
                        bytes,
                        Combinators.combine(name, bytes)
                                .as(TopicRecord.Header::new)
                                .list()
                                .ofMaxSize(3),
                        time,
                        time,
                        bytes)
                .as(TopicRecord::new);
    }
}
