package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes further PUTs to a topic that a connection writes to repeatedly. It compares the verb
 * and the topic eight bytes at a time, instead of parsing and validating them again. Used by one
 * thread.
 */
final class RepeatedPut {
    private String lastSeen = "";
    private String topic = "";

    /** The verb and the topic, each followed by a space; null until a topic has been repeated. */
    private @Nullable Buffer prefix;

    /** Reports a valid PUT that {@link #parse} did not recognize. */
    void saw(String name) {
        if (name.equals(lastSeen)) {
            topic = name;
            prefix = Buffer.buffer(Verb.PUT + " " + name + " ");
        }
        lastSeen = name;
    }

    /** Returns null unless the bytes in {@code [start, end)} are a PUT to the repeated topic. */
    Command.@Nullable Put parse(Buffer bytes, int start, int end) {
        Buffer expected = prefix;
        if (expected == null || end - start < expected.length()) {
            return null;
        }
        int length = expected.length();
        int at = 0;
        while (length - at >= Long.BYTES && bytes.getLong(start + at) == expected.getLong(at)) {
            at += Long.BYTES;
        }
        while (at < length && bytes.getByte(start + at) == expected.getByte(at)) {
            at++;
        }
        return at == length ? new Command.Put(topic, bytes.slice(start + length, end)) : null;
    }
}
