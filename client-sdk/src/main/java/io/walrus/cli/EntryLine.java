package io.walrus.cli;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.KeyedEntry;
import io.walrus.client.Place;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Base64;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An entry as a line of JSON: {@code {"segment":1,"offset":0,"time":"2026-03-01T12:30:00.123Z",
 * "text":"…"}}, with {@code "base64"} in the place of {@code "text"} where the bytes are no UTF-8.
 * These hold the whole entry; {@code "key"} repeats the key of a {@link KeyedEntry}.
 *
 * @param place null if the line does not say
 * @param time when it was appended; null if that is not known
 */
record EntryLine(@Nullable Place place, @Nullable Instant time, Buffer payload) {

    /** An entry whose escaped text would be longer than this is written in Base64. */
    static final int TEXT_BYTES_MAX = 100 << 20;

    /** A control character is written as a backslash, a {@code u} and four digits. */
    private static final int ESCAPE_BYTES_MAX = 6;

    /** The line without its newline. */
    Buffer write() {
        JsonObject object =
                new JsonObject().put("segment", place.segment()).put("offset", place.offset());
        if (time != null) {
            object.put("time", time.toString());
        }
        KeyedEntry.read(payload).ifPresent(keyed -> object.put("key", keyed.key()));
        byte[] bytes = payload.getBytes();
        asText(bytes)
                .ifPresentOrElse(
                        text -> object.put("text", text),
                        () -> object.put("base64", Base64.getEncoder().encodeToString(bytes)));
        return Buffer.buffer(object.encode());
    }

    private static Optional<String> asText(byte[] bytes) {
        if (bytes.length > TEXT_BYTES_MAX / ESCAPE_BYTES_MAX
                && escapedBytesMax(bytes) > TEXT_BYTES_MAX) {
            return Optional.empty();
        }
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
    static boolean isBlank(byte[] line) {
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
