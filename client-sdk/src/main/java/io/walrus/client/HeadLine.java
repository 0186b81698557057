package io.walrus.client;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import io.walrus.text.JsonText;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * An entry that starts with a one-line JSON header, followed by a line feed and a body.
 *
 * @param head the header
 * @param body the bytes after the line feed. In a parsed entry, this is a slice of the entry's
 *     buffer.
 */
public record HeadLine(JsonObject head, Buffer body) {

    /** Up to 0.4.0, the application's mapper could indent a header and sort its keys. */
    private static final Pattern INDENTED =
            Pattern.compile("\\{\\r?\\n\\s+\"(topic|deliveries|codec)\"");

    private static final int INDENTED_START_BYTES_MAX = 32;
    private static final Set<String> LETTER_KEYS =
            Set.of("topic", "topicId", "group", "deliveries");
    private static final Set<String> MESSAGE_KEYS = Set.of("codec", "send", "key", "headers");

    /** Parses an entry, or returns an empty result if it does not start with a JSON header. */
    public static Optional<HeadLine> of(Buffer entry) {
        if (entry.length() == 0 || entry.getByte(0) != '{') {
            return Optional.empty();
        }
        int end = endOfLine(entry, 0);
        if (end > "{\r".length() || !startsIndented(entry)) {
            return splitAt(entry, end);
        }
        // Only the last brace is at the start of a line.
        do {
            end = endOfLine(entry, end + 1);
        } while (end < entry.length()
                && !(entry.getByte(end - 1) == '}' && entry.getByte(end - 2) == '\n'));
        return splitAt(entry, end).filter(HeadLine::isLetterOrMessage);
    }

    private static int endOfLine(Buffer entry, int from) {
        int end = from;
        while (end < entry.length() && entry.getByte(end) != '\n') {
            end++;
        }
        return end;
    }

    private static boolean startsIndented(Buffer entry) {
        String start = entry.getString(0, Math.min(entry.length(), INDENTED_START_BYTES_MAX));
        return INDENTED.matcher(start).lookingAt();
    }

    /** An application's own indented document must not be mistaken for a header. */
    private boolean isLetterOrMessage() {
        Set<String> keys = head.fieldNames();
        return keys.containsAll(LETTER_KEYS)
                || (MESSAGE_KEYS.containsAll(keys) && (body.length() > 0 || keys.contains("send")));
    }

    private static Optional<HeadLine> splitAt(Buffer entry, int end) {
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
