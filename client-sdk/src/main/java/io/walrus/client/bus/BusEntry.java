package io.walrus.client.bus;

import io.vertx.core.MultiMap;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.client.HeadLine;
import io.walrus.protocol.TopicRecord;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A message as it is stored in its topic: one line of JSON, a line feed, and the body.
 *
 * <pre>
 * {"codec":"jsonobject","send":true,"headers":{"tenant":"north"}}
 * {"eggs":2}
 * </pre>
 *
 * <p>Only {@code codec} is required, and unknown fields are ignored. The header {@code key} is
 * stored as a top-level field. An entry that does not start with such a line is treated as a {@link
 * Buffer} body.
 *
 * @param codec the name of the codec that decodes the body
 * @param target the recipients, stored as {@code "send":true}, {@code "send":false} or no field
 * @param headers case-insensitive; a header with several values is stored as an array
 * @param body the body as encoded by {@link MessageBodies}
 */
record BusEntry(String codec, Target target, MultiMap headers, Buffer body) {

    /** The recipients of a message. */
    enum Target {
        /** One worker, because the message was sent. */
        WORKER,
        /** Every named subscriber, because the message was published. */
        SUBSCRIBERS,
        /** Both, because the entry does not specify its recipients. */
        ALL
    }

    /** This header is the record key. {@link RecordKeys} explains why the envelope repeats it. */
    static final String KEY = "key";

    private static final String CODEC = "codec";
    private static final String SEND = "send";
    private static final String HEADERS = "headers";

    /** Returns the record that stores this message, with the header {@code key} as its key. */
    TopicRecord toRecord(long notBeforeMillis) {
        List<String> keys = headers.getAll(KEY);
        Buffer key = keys.size() == 1 ? Buffer.buffer(keys.get(0)) : null;
        return new TopicRecord(key, List.of(), TopicRecord.NO_TIME, notBeforeMillis, write());
    }

    Buffer write() {
        var head = new JsonObject().put(CODEC, codec);
        if (target != Target.ALL) {
            head.put(SEND, target == Target.WORKER);
        }
        var values = new JsonObject();
        for (String name : headers.names()) {
            List<String> all = headers.getAll(name);
            if (name.equalsIgnoreCase(KEY) && all.size() == 1) {
                head.put(KEY, all.get(0));
            } else {
                values.put(name, all.size() == 1 ? all.get(0) : new JsonArray(all));
            }
        }
        if (!values.isEmpty()) {
            head.put(HEADERS, values);
        }
        return new HeadLine(head, body).write();
    }

    /**
     * Reads the record's value as an entry, and adds the record's headers and key as UTF-8 text. A
     * null value is a null body.
     */
    static BusEntry read(TopicRecord record) {
        Buffer value = record.value();
        BusEntry entry =
                value == null
                        ? new BusEntry(
                                MessageBodies.NULL,
                                Target.ALL,
                                MultiMap.caseInsensitiveMultiMap(),
                                Buffer.buffer())
                        : read(value);
        for (TopicRecord.Header header : record.headers()) {
            entry.headers.add(header.name(), Objects.toString(header.value(), ""));
        }
        Buffer key = record.key();
        if (key != null) {
            entry.headers.set(KEY, key.toString());
        }
        return entry;
    }

    static BusEntry read(Buffer entry) {
        return HeadLine.of(entry).flatMap(BusEntry::of).orElseGet(() -> plain(entry));
    }

    private static Optional<BusEntry> of(HeadLine line) {
        JsonObject head = line.head();
        if (!(head.getValue(CODEC) instanceof String codec)) {
            return Optional.empty();
        }
        try {
            MultiMap headers = headers(head.getJsonObject(HEADERS));
            if (head.getValue(KEY) instanceof String key) {
                headers.set(KEY, key);
            }
            return Optional.of(
                    new BusEntry(
                            codec, target(head.getBoolean(SEND)), headers, line.body().copy()));
        } catch (ClassCastException other) {
            return Optional.empty();
        }
    }

    private static BusEntry plain(Buffer entry) {
        return new BusEntry(
                MessageBodies.BUFFER, Target.ALL, MultiMap.caseInsensitiveMultiMap(), entry.copy());
    }

    private static Target target(Boolean isSend) {
        if (isSend == null) {
            return Target.ALL;
        }
        return isSend ? Target.WORKER : Target.SUBSCRIBERS;
    }

    private static MultiMap headers(JsonObject values) {
        var headers = MultiMap.caseInsensitiveMultiMap();
        if (values == null) {
            return headers;
        }
        for (String name : values.fieldNames()) {
            if (values.getValue(name) instanceof JsonArray all) {
                all.forEach(value -> headers.add(name, String.valueOf(value)));
            } else {
                headers.add(name, String.valueOf(values.getValue(name)));
            }
        }
        return headers;
    }
}
