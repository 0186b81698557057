package io.walrus.cli.output;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.client.KeyedEntry;
import io.walrus.client.Place;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import io.walrus.text.JsonText;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An entry as a line of JSON. Each line is in one of two formats, so that files can be filtered and
 * concatenated.
 *
 * <p>Format 1 holds a plain entry: {@code
 * {"segment":1,"offset":0,"time":"2026-03-01T12:30:00.123Z", "text":"…"}}, with {@code "base64"}
 * instead of {@code "text"} if the bytes are not UTF-8. Its {@code "key"} only repeats the key of a
 * {@link KeyedEntry}.
 *
 * <p>Format 2 is marked with {@code "walrus_format":2}, and holds a record or an entry of a
 * partitioned topic. It always has {@code "headers"}, even if there are none: earlier releases
 * refuse that field, and would otherwise import the line without its key and times.
 *
 * @param place null if the line does not say
 * @param time when it was appended; null if that is not known
 * @param partition null if the topic has only one
 * @param topicOffset {@link StoredRecord#NO_OFFSET} if it is not known
 * @param partitions the topic's number when the entry was appended; 0 unless the topic has grown
 */
public record EntryLine(
        @Nullable Place place,
        @Nullable Instant time,
        TopicRecord record,
        @Nullable Integer partition,
        long topicOffset,
        int partitions) {

    /** The field that holds the version of a line's format, which is 1 without it. */
    public static final String FORMAT = "walrus_format";

    static final int RECORD_FORMAT = 2;

    /** An entry whose escaped text would be longer than this is written in Base64. */
    public static final int TEXT_BYTES_MAX = 100 << 20;

    /** A control character is written as a backslash, a {@code u} and four digits. */
    private static final int ESCAPE_BYTES_MAX = 6;

    public EntryLine(
            @Nullable Place place,
            @Nullable Instant time,
            TopicRecord record,
            @Nullable Integer partition,
            long topicOffset) {
        this(place, time, record, partition, topicOffset, 0);
    }

    public static EntryLine of(Place place, StoredRecord stored, @Nullable Integer partition) {
        Instant time =
                stored.appendedMillis() < 0 ? null : Instant.ofEpochMilli(stored.appendedMillis());
        return new EntryLine(place, time, stored.record(), partition, stored.topicOffset());
    }

    public EntryLine withPartitions(int count) {
        return new EntryLine(place, time, record, partition, topicOffset, count);
    }

    public Buffer payload() {
        return record.payload();
    }

    /** The line of an export, without its newline. Format 1 has exactly the released fields. */
    public Buffer write() {
        return write(!isFormatOne());
    }

    /** Like {@link #write()}, but also has the topic offset of a plain entry. */
    public Buffer writeWithOffset() {
        return write(true);
    }

    private boolean isFormatOne() {
        return record.isPlain() && partition == null;
    }

    private Buffer write(boolean withOffset) {
        JsonObject object =
                new JsonObject().put("segment", place.segment()).put("offset", place.offset());
        if (partition != null) {
            object.put("partition", partition);
        }
        if (partitions > 0) {
            object.put("partitions", partitions);
        }
        if (withOffset && topicOffset != StoredRecord.NO_OFFSET) {
            object.put("topic_offset", topicOffset);
        }
        if (time != null) {
            object.put("time", time.toString());
        }
        if (isFormatOne()) {
            KeyedEntry.read(payload()).ifPresent(keyed -> object.put("key", keyed.key()));
        } else {
            putAttributes(object.put(FORMAT, RECORD_FORMAT));
        }
        if (record.value() == null) {
            object.put("null_value", true);
        } else {
            byte[] bytes = payload().getBytes();
            put(object, "text", "base64", bytes, asText(bytes));
        }
        return Buffer.buffer(JsonText.encode(object));
    }

    private void putAttributes(JsonObject object) {
        if (record.timestampMillis() != TopicRecord.NO_TIME) {
            object.put("timestamp", Instant.ofEpochMilli(record.timestampMillis()).toString());
        }
        if (record.notBeforeMillis() != TopicRecord.NO_TIME) {
            object.put("not_before", Instant.ofEpochMilli(record.notBeforeMillis()).toString());
        }
        putUnlessNull(object, "key", "key_base64", record.key());
        var headers = new JsonArray();
        for (TopicRecord.Header header : record.headers()) {
            var one = new JsonObject().put("name", header.name());
            putUnlessNull(one, "text", "base64", header.value());
            headers.add(one);
        }
        object.put("headers", headers);
    }

    /** Keys and headers are often binary numbers, which are valid UTF-8 by chance. */
    private static void putUnlessNull(
            JsonObject object, String textField, String base64Field, @Nullable Buffer value) {
        if (value != null) {
            byte[] bytes = value.getBytes();
            put(
                    object,
                    textField,
                    base64Field,
                    bytes,
                    asText(bytes).filter(text -> text.chars().noneMatch(Character::isISOControl)));
        }
    }

    private static void put(
            JsonObject object,
            String textField,
            String base64Field,
            byte[] bytes,
            Optional<String> text) {
        if (text.isPresent()) {
            object.put(textField, text.get());
        } else {
            object.put(base64Field, Base64.getEncoder().encodeToString(bytes));
        }
    }

    private static Optional<String> asText(byte[] bytes) {
        if (bytes.length > TEXT_BYTES_MAX / ESCAPE_BYTES_MAX
                && escapedBytesMax(bytes) > TEXT_BYTES_MAX) {
            return Optional.empty();
        }
        return decodeUtf8(bytes);
    }

    /** Returns the text, or nothing if the bytes are not valid UTF-8. */
    static Optional<String> decodeUtf8(byte[] bytes) {
        try {
            return Optional.of(
                    StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString());
        } catch (CharacterCodingException binary) {
            return Optional.empty();
        }
    }

    private static long escapedBytesMax(byte[] text) {
        long bytes = 0;
        for (byte octet : text) {
            boolean isControl = 0 <= octet && octet < ' ';
            bytes += isControl ? ESCAPE_BYTES_MAX : octet == '"' || octet == '\\' ? 2 : 1;
        }
        return bytes;
    }

    /** Whether a line holds only white space, or the byte-order mark of an empty file. */
    public static boolean isBlank(byte[] line) {
        boolean hasMark =
                line.length >= 3
                        && line[0] == (byte) 0xef
                        && line[1] == (byte) 0xbb
                        && line[2] == (byte) 0xbf;
        for (int i = hasMark ? 3 : 0; i < line.length; i++) {
            if (line[i] != ' ' && line[i] != '\r' && line[i] != '\t') {
                return false;
            }
        }
        return true;
    }
}
