package io.walrus.node.adapter.console;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.HeadLine;
import io.walrus.protocol.TopicRecord;
import io.walrus.text.JsonText;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Looks for literal text, in any case, in the value, the key and the headers of a record.
 *
 * @param text empty matches every record
 */
record TextSearch(String text) {

    /** Bounds the cost of comparing one position of a payload. */
    static final int LENGTH_MAX = 256;

    TextSearch {
        text = text.toLowerCase(Locale.ROOT);
    }

    boolean isEmpty() {
        return text.isEmpty();
    }

    boolean matches(TopicRecord record) {
        return isEmpty()
                || isIn(record.value())
                || isInIndentedHead(record.payload())
                || isIn(record.key())
                || record.headers().stream()
                        .anyMatch(header -> isIn(header.name()) || isIn(header.value()));
    }

    /**
     * The link to a group's dead letters searches for compact JSON, but old ones may be indented.
     */
    private boolean isInIndentedHead(Buffer value) {
        return value.length() > 1
                && Character.isWhitespace(value.getByte(1))
                && HeadLine.of(value)
                        .filter(line -> isIn(JsonText.encode(line.head())))
                        .isPresent();
    }

    private boolean isIn(@Nullable Buffer bytes) {
        return bytes != null && isIn(bytes.toString());
    }

    private boolean isIn(String found) {
        return found.toLowerCase(Locale.ROOT).contains(text);
    }
}
