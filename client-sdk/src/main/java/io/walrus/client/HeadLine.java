package io.walrus.client;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import io.walrus.text.JsonText;
import java.util.Optional;

/**
 * An entry that starts with a one-line JSON header, followed by a line feed and a body.
 *
 * @param head the header
 * @param body the bytes after the line feed. In a parsed entry, this is a slice of the entry's
 *     buffer.
 */
public record HeadLine(JsonObject head, Buffer body) {

    /** Parses an entry, or returns an empty result if it does not start with a JSON header. */
    public static Optional<HeadLine> of(Buffer entry) {
        if (entry.length() == 0 || entry.getByte(0) != '{') {
            return Optional.empty();
        }
        int end = 0;
        while (end < entry.length() && entry.getByte(end) != '\n') {
            end++;
        }
        if (end == entry.length()) {
            return Optional.empty();
        }
        try {
            return Optional.of(
                    new HeadLine(
                            JsonText.parseObject(entry.getString(0, end)),
                            entry.slice(end + 1, entry.length())));
        } catch (DecodeException other) {
            return Optional.empty();
        }
    }

    /** Encodes the header and the body as an entry. */
    public Buffer write() {
        return JsonText.toBuffer(head).appendByte((byte) '\n').appendBuffer(body);
    }
}
