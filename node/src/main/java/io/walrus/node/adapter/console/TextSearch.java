package io.walrus.node.adapter.console;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.TopicRecord;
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
                || isIn(record.key())
                || record.headers().stream()
                        .anyMatch(header -> isIn(header.name()) || isIn(header.value()));
    }

    private boolean isIn(@Nullable Buffer bytes) {
        return bytes != null && isIn(bytes.toString());
    }

    private boolean isIn(String found) {
        return found.toLowerCase(Locale.ROOT).contains(text);
    }
}
