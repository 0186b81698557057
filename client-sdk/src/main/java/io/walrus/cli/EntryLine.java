package io.walrus.cli;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.KeyedEntry;
import io.walrus.client.Place;
import io.walrus.text.JsonText;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Base64;
import java.util.Optional;

/**
 * An entry as a line of JSON: {@code {"segment":1,"offset":0,"time":"2026-03-01T12:30:00.123Z",
 * "text":"…"}}, with {@code "base64"} in the place of {@code "text"} where the bytes are no UTF-8.
 * These hold the whole entry; {@code "key"} repeats the key of a {@link KeyedEntry}.
 *
 * @param place null if the line does not say
 * @param time when it was appended; null if that is not known
 */
record EntryLine(Place place, Instant time, Buffer payload) {

    /** An entry may be longer than the texts that the library reads by default. */
    private static final JsonFactory JSON =
            JsonFactory.builder()
                    .streamReadConstraints(
                            StreamReadConstraints.builder()
                                    .maxStringLength(Integer.MAX_VALUE)
                                    .build())
                    .build();

    /** The line without its newline. */
    Buffer write() {
        JsonObject object =
                new JsonObject().put("segment", place.segment()).put("offset", place.offset());
        if (time != null) {
            object.put("time", time.toString());
        }
        KeyedEntry.read(payload).ifPresent(keyed -> object.put("key", keyed.key()));
        byte[] bytes = payload.getBytes();
        try {
            ByteBuffer whole = ByteBuffer.wrap(bytes);
            object.put("text", StandardCharsets.UTF_8.newDecoder().decode(whole).toString());
        } catch (CharacterCodingException binary) {
            object.put("base64", Base64.getEncoder().encodeToString(bytes));
        }
        return Buffer.buffer(object.encode());
    }

    /**
     * Reads a line; names that are not known are left out.
     *
     * @throws IllegalArgumentException if it is no entry; the message says why
     */
    static EntryLine read(byte[] line) {
        try (JsonParser parser = JSON.createParser(line)) {
            EntryLine entry = read(parser);
            if (parser.nextToken() != null) {
                throw new IllegalArgumentException("more stands behind the closing }");
            }
            return entry;
        } catch (JsonProcessingException broken) {
            throw new IllegalArgumentException(
                    JsonText.explain(broken).replaceFirst("^line \\d+, ", ""), broken);
        } catch (IOException impossible) {
            throw new IllegalArgumentException(impossible);
        }
    }

    private static EntryLine read(JsonParser parser) throws IOException {
        if (parser.nextToken() != JsonToken.START_OBJECT) {
            throw new IllegalArgumentException("a { is expected at its start");
        }
        int segment = 0;
        long offset = -1;
        Instant time = null;
        Buffer payload = null;
        String key = null;
        while (parser.nextToken() != JsonToken.END_OBJECT) {
            String name = parser.currentName();
            JsonToken value = parser.nextToken();
            switch (name) {
                case "segment" -> segment = parser.getIntValue();
                case "offset" -> offset = parser.getLongValue();
                case "time" -> time = time(text(name, value, parser));
                case "text", "base64" -> {
                    if (payload != null) {
                        throw new IllegalArgumentException(
                                "it has both \"text\" and \"base64\"; one of them is the entry");
                    }
                    String text = text(name, value, parser);
                    payload = name.equals("text") ? utf8(text) : Buffer.buffer(decoded(text));
                }
                case "key" -> key = text(name, value, parser);
                case "headers" ->
                        throw new IllegalArgumentException(
                                "\"headers\" belong in the first line of the entry itself");
                default -> parser.skipChildren();
            }
        }
        if (payload == null) {
            throw new IllegalArgumentException(
                    "\"text\" or \"base64\" is missing, which is the entry");
        }
        return new EntryLine(
                segment > 0 && offset >= 0 ? new Place(segment, offset) : null,
                time,
                key == null ? payload : withKey(key, payload));
    }

    /** Gives a plain entry the key; an exported entry has it already. */
    private static Buffer withKey(String key, Buffer payload) {
        Optional<KeyedEntry> keyed = KeyedEntry.read(payload);
        if (keyed.isEmpty()) {
            return new KeyedEntry(key, payload).write();
        }
        // Compares UTF-8, in which the export replaced any lone surrogate.
        if (!Buffer.buffer(keyed.get().key()).equals(Buffer.buffer(key))) {
            throw new IllegalArgumentException(
                    "\"key\" differs from the key in the first line of the entry");
        }
        return payload;
    }

    private static String text(String name, JsonToken value, JsonParser parser) throws IOException {
        if (value != JsonToken.VALUE_STRING) {
            throw new IllegalArgumentException("\"" + name + "\" is a text in double quotes");
        }
        return parser.getText();
    }

    private static Buffer utf8(String text) {
        try {
            ByteBuffer bytes = StandardCharsets.UTF_8.newEncoder().encode(CharBuffer.wrap(text));
            byte[] exact = new byte[bytes.remaining()];
            bytes.get(exact);
            return Buffer.buffer(exact);
        } catch (CharacterCodingException half) {
            throw new IllegalArgumentException(
                    "\"text\" has half a character (a lone surrogate)", half);
        }
    }

    private static byte[] decoded(String base64) {
        try {
            return Base64.getDecoder().decode(base64);
        } catch (IllegalArgumentException wrong) {
            throw new IllegalArgumentException(
                    "\"base64\" is no base64: " + wrong.getMessage(), wrong);
        }
    }

    private static Instant time(String text) {
        try {
            return Instant.parse(text);
        } catch (DateTimeException wrong) {
            throw new IllegalArgumentException(
                    "\"time\" is written as 2026-03-01T12:30:00.123Z; came: " + text, wrong);
        }
    }
}
