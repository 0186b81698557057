package io.walrus.client;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.protocol.TopicRecord;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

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
 *
 * <p>New programs should use the key of a {@link TopicRecord} instead, which leaves the payload
 * alone and which Kafka clients see too.
 */
@SuppressWarnings("exports")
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

    /**
     * Returns the key that decides a record's partition: its own key, or else the UTF-8 bytes of
     * the key in its value if that is a keyed entry. The result is null if it has neither.
     */
    public static @Nullable Buffer keyOf(TopicRecord record) {
        Buffer value = record.value();
        return record.key() != null || value == null
                ? record.key()
                : read(value).map(keyed -> Buffer.buffer(keyed.key)).orElse(null);
    }
}
