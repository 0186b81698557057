package io.walrus.cli.transfer;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import io.vertx.core.buffer.Buffer;
import io.walrus.cli.input.TimeParser;
import io.walrus.cli.output.EntryLine;
import io.walrus.client.KeyedEntry;
import io.walrus.client.Place;
import io.walrus.protocol.Partition;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import io.walrus.text.JsonText;
import io.walrus.text.NearNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Parses one {@link EntryLine}. Only the fields that make up the entry can be invalid: a place or a
 * time in another form is treated as absent, and unknown fields are reported and skipped.
 */
final class EntryLineParser {

    private static final int SHOWN_CHARS_MAX = 30;
    private static final int DIGITS_MAX = 18;
    private static final int NESTING_MAX = 100_000;
    private static final char BYTE_ORDER_MARK = '\ufeff';

    /** The fields that only format 2 has, apart from the times, which mean the same in format 1. */
    private static final List<String> RECORD_FIELDS =
            List.of("partition", "key_base64", "null_value");

    /** The fields that may appear only once, besides those that hold the value. */
    private static final List<String> SINGLE_FIELDS =
            List.of(
                    EntryLine.FORMAT,
                    "key",
                    "headers",
                    "timestamp",
                    "not_before",
                    "partition",
                    "null_value");

    /** Stands for bytes that are not UTF-8. As a lone surrogate, it cannot get into an entry. */
    private static final String NOT_UTF8 = "\udcff";

    /** Accepts the numbers that other programs write, such as NaN, in the fields that it skips. */
    private static final JsonFactory JSON =
            JsonFactory.builder()
                    .enable(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS)
                    .enable(JsonReadFeature.ALLOW_LEADING_ZEROS_FOR_NUMBERS)
                    .enable(JsonReadFeature.ALLOW_LEADING_PLUS_SIGN_FOR_NUMBERS)
                    .enable(JsonReadFeature.ALLOW_LEADING_DECIMAL_POINT_FOR_NUMBERS)
                    .enable(JsonReadFeature.ALLOW_TRAILING_DECIMAL_POINT_FOR_NUMBERS)
                    .enable(JsonReadFeature.ALLOW_TRAILING_COMMA)
                    .streamReadConstraints(
                            StreamReadConstraints.builder()
                                    .maxStringLength(Integer.MAX_VALUE)
                                    .maxNumberLength(Integer.MAX_VALUE)
                                    .maxNestingDepth(NESTING_MAX)
                                    .build())
                    .build();

    private final CharBuffer line;
    private final JsonParser parser;
    private final BiConsumer<String, Supplier<String>> ignored;
    private final Set<String> seen = new HashSet<>();
    private String field = "";
    private String otherFields = "";
    private long segment = -1;
    private long offset = -1;
    private long topicOffset = StoredRecord.NO_OFFSET;
    private @Nullable Instant time;
    private @Nullable Buffer payload;
    private @Nullable String key;

    private final boolean isRecord;
    private TopicRecord attributes = TopicRecord.of(null);
    private @Nullable Integer partition;
    private int partitions;
    private boolean isNullValue;

    private EntryLineParser(
            CharBuffer line,
            JsonParser parser,
            boolean isRecord,
            BiConsumer<String, Supplier<String>> ignored) {
        this.ignored = ignored;
        this.isRecord = isRecord;
        this.line = line;
        this.parser = parser;
    }

    static EntryLine parse(byte[] bytes) {
        return parse(bytes, (field, reason) -> {});
    }

    /**
     * Parses a line without its newline.
     *
     * @param ignored takes the name of each field that is not imported, and can ask for the reason
     *     at once
     * @throws IllegalArgumentException if it is not an entry; the message says why
     */
    static EntryLine parse(byte[] bytes, BiConsumer<String, Supplier<String>> ignored) {
        try {
            CharBuffer line =
                    StandardCharsets.UTF_8
                            .newDecoder()
                            .onMalformedInput(CodingErrorAction.REPLACE)
                            .replaceWith(NOT_UTF8)
                            .decode(ByteBuffer.wrap(bytes));
            // Files that were joined with cat can have a mark on any line.
            if (!line.isEmpty() && line.get(0) == BYTE_ORDER_MARK) {
                line.put(0, ' ');
            }
            try (JsonParser parser = JSON.createParser(line.array(), 0, line.limit())) {
                return new EntryLineParser(line, parser, isRecord(line), ignored).parse();
            }
        } catch (IOException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /** The format decides what the other fields mean, and a tool may have moved it after them. */
    private static boolean isRecord(CharBuffer line) throws IOException {
        if (!line.toString().contains(EntryLine.FORMAT)) {
            return false;
        }
        try (JsonParser parser = JSON.createParser(line.array(), 0, line.limit())) {
            parser.nextToken();
            while (parser.nextToken() == JsonToken.FIELD_NAME) {
                if (parser.nextToken() != JsonToken.VALUE_NULL
                        && parser.currentName().equals(EntryLine.FORMAT)) {
                    String version = parser.getText().replaceFirst("\\.0$", "");
                    if (!version.equals("1") && !version.equals("2")) {
                        throw invalid(
                                "\"%s\" must be 1 or 2, found %s; import the file with the release that wrote it"
                                        .formatted(EntryLine.FORMAT, shortened(version)));
                    }
                    return version.equals("2");
                }
                parser.skipChildren();
            }
            return false;
        } catch (JsonProcessingException broken) {
            // The second pass explains the damage, and must not stumble over the headers first.
            return true;
        }
    }

    private EntryLine parse() throws IOException {
        int start = skipSpace(0);
        if (start < line.limit() && line.get(start) == '[') {
            throw invalid(
                    "expected a JSON object on each line, found an array; jq -c '.[]' converts it");
        }
        if (start == line.limit() || line.get(start) != '{') {
            throw invalid(
                    "expected a JSON object such as {\"text\":\"two eggs\"}, found " + at(start));
        }
        try {
            parser.nextToken();
            while (parser.nextToken() != JsonToken.END_OBJECT) {
                field = parser.currentName();
                readField(parser.nextToken());
                parser.skipChildren();
            }
        } catch (JsonProcessingException broken) {
            throw invalid(explain(broken));
        }
        int rest = skipSpace((int) parser.currentLocation().getCharOffset());
        if (rest < line.limit()) {
            throw invalid("expected the line to end after the closing }, found " + at(rest));
        }
        if (isNullValue && payload != null) {
            throw invalid(
                    "expected either \"null_value\" or a field \"text\" or \"base64\", found both");
        }
        if (payload == null && !isNullValue) {
            throw invalid(
                    "expected the entry in a field \"text\" or \"base64\", found "
                            + (otherFields.isEmpty() ? "neither" : "only " + otherFields)
                            + (isRecord ? "; for a null value, write \"null_value\":true" : ""));
        }
        boolean hasPlace = 1 <= segment && segment <= Integer.MAX_VALUE && offset >= 0;
        return new EntryLine(
                hasPlace ? new Place((int) segment, offset) : null,
                time,
                attributes.withValue(
                        key == null || payload == null ? payload : withKey(key, payload)),
                partition,
                topicOffset,
                partitions);
    }

    private void readField(JsonToken value) throws IOException {
        // Tools that give all records the same fields write null for a missing one.
        if (value == JsonToken.VALUE_NULL) {
            return;
        }
        if (SINGLE_FIELDS.contains(field) && !seen.add(field)) {
            throw invalid("expected one field %s, found two".formatted(quoted(field)));
        }
        if (isRecord && readRecordField(value)) {
            return;
        }
        switch (field) {
            case EntryLine.FORMAT -> {}
            case "topic_offset" -> topicOffset = Math.max(StoredRecord.NO_OFFSET, number(value));
            case "not_before" -> attributes = attributes.withNotBefore(exactTime());
            case "timestamp" -> readTimestamp();
            case "segment" -> segment = number(value);
            case "offset" -> offset = number(value);
            case "time" -> time = time(parser.getText());
            case "key" -> {
                key = string(value);
                utf8(key);
            }
            case "text", "base64" -> {
                if (payload != null) {
                    throw invalid("expected one field \"text\" or \"base64\", found two");
                }
                payload = field.equals("text") ? utf8(string(value)) : base64(string(value));
            }
            case "headers" ->
                    throw invalid(
                            "found a field \"headers\"; add \"walrus_format\":2 to import the line as a record, or put the headers in the first line of the entry itself");
            default -> {
                if (otherFields.length() < 3 * SHOWN_CHARS_MAX) {
                    otherFields += (otherFields.isEmpty() ? "" : ", ") + quoted(field);
                }
                ignored.accept(shortened(field), this::whyIgnored);
            }
        }
    }

    /** The files of other programs often have a timestamp in some other form, and no marker. */
    private void readTimestamp() throws IOException {
        try {
            attributes = attributes.withTimestamp(exactTime());
        } catch (IllegalArgumentException otherForm) {
            if (isRecord) {
                throw otherForm;
            }
            ignored.accept(field, otherForm::getMessage);
        }
    }

    private String whyIgnored() {
        if (RECORD_FIELDS.contains(field)) {
            return "it requires \"walrus_format\":2 on the line";
        }
        String question = NearNames.question(shortened(field), SINGLE_FIELDS);
        return "it is not part of an entry" + (question.isEmpty() ? "" : "; " + question);
    }

    /** Reads a field of format 2, or returns false if the field means the same in format 1. */
    private boolean readRecordField(JsonToken value) throws IOException {
        switch (field) {
            case "partition" -> partition = partition(value);
            case "partitions" -> {
                return readPartitions();
            }
            case "headers" ->
                    attributes =
                            new TopicRecord(
                                    attributes.key(),
                                    headers(value),
                                    attributes.timestampMillis(),
                                    attributes.notBeforeMillis(),
                                    null);
            case "key", "key_base64" -> {
                if (attributes.key() != null) {
                    throw invalid("expected one field \"key\" or \"key_base64\", found two");
                }
                attributes =
                        attributes.withKey(
                                field.equals("key") ? utf8(string(value)) : base64(string(value)));
            }
            case "null_value" -> {
                if (!value.isBoolean()) {
                    throw invalid("\"null_value\" must be true or false, found " + found(value));
                }
                isNullValue = value == JsonToken.VALUE_TRUE;
            }
            default -> {
                return false;
            }
        }
        return true;
    }

    /** Earlier releases ignored a field of this name, so any other value is not an error. */
    private boolean readPartitions() throws IOException {
        int count = wholeNumber();
        partitions = 1 <= count && count <= Partition.COUNT_MAX ? count : 0;
        return partitions > 0;
    }

    /** Returns -1 for anything else. Tools that pad a column with nulls write {@code 2.0}. */
    private int wholeNumber() throws IOException {
        String digits = parser.getText().replaceFirst("\\.0$", "");
        return digits.matches("[0-9]{1,9}") ? Integer.parseInt(digits) : -1;
    }

    private int partition(JsonToken value) throws IOException {
        int number = wholeNumber();
        if (number < 0 || number >= Partition.COUNT_MAX) {
            throw invalid(
                    "\"partition\" must be a whole number from 0 to %d, found %s"
                            .formatted(Partition.COUNT_MAX - 1, found(value)));
        }
        return number;
    }

    private Instant exactTime() throws IOException {
        Optional<Instant> exact =
                TimeParser.parseExact(parser.getText()).filter(TimeParser::fitsRecord);
        if (exact.isEmpty()) {
            throw invalid(
                    ("\"%s\" must be a time in 1970 or later with its zone, such as \"2026-03-01T12:30:00Z\","
                                    + " or Unix time such as 1772368200000, found %s")
                            .formatted(field, found(parser.currentToken())));
        }
        return exact.get();
    }

    private List<TopicRecord.Header> headers(JsonToken value) throws IOException {
        if (value != JsonToken.START_ARRAY) {
            throw invalidHeaders(found(value));
        }
        var headers = new ArrayList<TopicRecord.Header>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
            if (parser.currentToken() != JsonToken.START_OBJECT) {
                throw invalidHeaders(found(parser.currentToken()) + " in the array");
            }
            headers.add(header());
        }
        field = "headers";
        return headers;
    }

    /** An unknown field is refused, because a header without "text" would silently become null. */
    private TopicRecord.Header header() throws IOException {
        String name = null;
        Buffer bytes = null;
        while (parser.nextToken() != JsonToken.END_OBJECT) {
            field = parser.currentName();
            JsonToken value = parser.nextToken();
            if (value == JsonToken.VALUE_NULL) {
                continue;
            }
            if (field.equals("name") && name == null) {
                name = utf8(string(value)).toString();
            } else if ((field.equals("text") || field.equals("base64")) && bytes == null) {
                bytes = field.equals("text") ? utf8(string(value)) : base64(string(value));
            } else {
                throw invalidHeaders("the extra field " + quoted(field) + " in a header");
            }
        }
        if (name == null) {
            throw invalidHeaders("a header without \"name\"");
        }
        return new TopicRecord.Header(name, bytes);
    }

    private static IllegalArgumentException invalidHeaders(String found) {
        return invalid(
                "\"headers\" must be an array such as [{\"name\":\"source\",\"text\":\"web\"}], found "
                        + found);
    }

    private long number(JsonToken value) throws IOException {
        return value == JsonToken.VALUE_NUMBER_INT && parser.getTextLength() <= DIGITS_MAX
                ? Long.parseLong(parser.getText())
                : -1;
    }

    private static @Nullable Instant time(String text) {
        try {
            return Instant.parse(text);
        } catch (DateTimeException otherForm) {
            return null;
        }
    }

    private String string(JsonToken value) throws IOException {
        if (value == JsonToken.VALUE_STRING) {
            return parser.getText();
        }
        throw invalid(
                "\"%s\" must be a string in double quotes, found %s"
                        .formatted(field, found(value)));
    }

    /** The current value, for a message. */
    private String found(JsonToken value) throws IOException {
        return switch (value) {
            case START_OBJECT -> "an object";
            case START_ARRAY -> "an array";
            case VALUE_STRING -> quoted(parser.getText());
            default -> shortened(parser.getText());
        };
    }

    private Buffer utf8(String text) {
        CharBuffer chars = CharBuffer.wrap(text);
        try {
            ByteBuffer bytes = StandardCharsets.UTF_8.newEncoder().encode(chars);
            return Buffer.buffer(bytes.limit())
                    .appendBytes(bytes.array(), bytes.arrayOffset(), bytes.limit());
        } catch (CharacterCodingException malformed) {
            throw invalid(
                    chars.get(chars.position()) == NOT_UTF8.charAt(0)
                            ? ("\"%s\" must be UTF-8, found other bytes at character %d; specify"
                                            + " the file's encoding, as in --encoding windows-1252")
                                    .formatted(field, chars.position() + 1)
                            : "\"%s\" must be valid Unicode, found the lone surrogate \\u%04x"
                                    .formatted(field, (int) chars.get(chars.position())));
        }
    }

    /** Also accepts wrapped lines and the URL-safe alphabet. */
    private Buffer base64(String text) {
        String standard =
                text.replace("\n", "")
                        .replace("\r", "")
                        .strip()
                        .replace('-', '+')
                        .replace('_', '/');
        try {
            return Buffer.buffer(Base64.getDecoder().decode(standard));
        } catch (IllegalArgumentException wrong) {
            throw invalid(
                    "\"%s\" must be in Base64, found %s (%s)"
                            .formatted(field, quoted(text), wrong.getMessage()));
        }
    }

    /** Gives a plain entry the key; an exported entry has it already. */
    private static Buffer withKey(String key, Buffer payload) {
        Optional<KeyedEntry> keyed = KeyedEntry.read(payload);
        if (keyed.isEmpty()) {
            return new KeyedEntry(key, payload).write();
        }
        // Compares UTF-8, in which the export replaced any lone surrogate.
        if (!Buffer.buffer(keyed.get().key()).equals(Buffer.buffer(key))) {
            throw invalid(
                    "\"key\" differs from the key in the first line of the entry: expected %s, found %s"
                            .formatted(quoted(keyed.get().key()), quoted(key)));
        }
        return payload;
    }

    private String explain(JsonProcessingException broken) throws IOException {
        String name = parser.currentName() == null ? field : parser.currentName();
        String where = name.isEmpty() ? "" : " in or after the field " + quoted(name);
        if (broken.getLocation() == null) {
            return "the JSON exceeds a limit" + where + ": " + broken.getOriginalMessage();
        }
        int index = (int) Math.min(broken.getLocation().getCharOffset(), line.limit());
        if (skipSpace(index) == line.limit()
                && broken.getOriginalMessage().contains("end-of-input")) {
            return "expected a complete JSON object, but the line ends" + where;
        }
        return "invalid JSON%s at %s; found %s"
                .formatted(
                        where,
                        JsonText.explain(broken).replaceFirst("^line \\d+, ", ""),
                        at(index));
    }

    private int skipSpace(int from) {
        int index = from;
        while (index < line.limit() && " \t\r".indexOf(line.get(index)) >= 0) {
            index++;
        }
        return index;
    }

    /** The text at an index of the line, for a message. */
    private String at(int index) {
        int end = Math.min(line.limit(), index + SHOWN_CHARS_MAX + 1);
        return index == end
                ? "the end of the line"
                : quoted(line.subSequence(index, end).toString());
    }

    private static String quoted(String text) {
        return JsonText.encode(shortened(text));
    }

    private static String shortened(String text) {
        return text.length() > SHOWN_CHARS_MAX ? text.substring(0, SHOWN_CHARS_MAX) + "..." : text;
    }

    private static IllegalArgumentException invalid(String message) {
        return new IllegalArgumentException(message);
    }
}
