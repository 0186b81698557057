package io.walrus.client;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.util.Optional;

/**
 * An entry with a key, such as an order number. The format is one line of JSON, a line feed, and
 * the unchanged payload.
 *
 * <pre>
 * {"codec":"buffer","key":"order-17"}
 * two eggs
 * </pre>
 *
 * <p>A group that is {@linkplain TopicGroupOptions#setOrderedByKey ordered by key} delivers entries
 * with the same key one at a time, in order. The durable event bus reads such an entry as a message
 * whose body is the payload.
 */
public record KeyedEntry(String key, Buffer payload) {

    private static final String CODEC = "codec";
    private static final String KEY = "key";

    /** Encodes the key and the payload as an entry that can be appended. */
    public Buffer write() {
        return new HeadLine(new JsonObject().put(CODEC, "buffer").put(KEY, key), payload).write();
    }

    /** Decodes a keyed entry, or returns an empty result if the entry has no key. */
    public static Optional<KeyedEntry> read(Buffer entry) {
        return HeadLine.of(entry)
                .filter(line -> line.head().getValue(CODEC) instanceof String)
                .filter(line -> line.head().getValue(KEY) instanceof String)
                .map(line -> new KeyedEntry((String) line.head().getValue(KEY), line.body()));
    }
}
