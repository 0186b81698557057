package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes further PUTs to a topic that a connection writes to repeatedly. It compares the verb
 * and the topic eight bytes at a time, instead of parsing and validating them again. Used by one
 * thread.
 */
final class RepeatedPut {
    private String lastSeen = "";
    private String topic = "";

    /** The length of the verb and the topic, each with a space; 0 until a topic is repeated. */
    private int prefixBytes;

    /** That prefix, with zeros at the end of its last word. */
    private long[] words = {};

    /** Reports a valid PUT that {@link #parse} did not recognize. */
    void saw(String name) {
        if (name.equals(lastSeen) && !name.equals(topic)) {
            topic = name;
            byte[] prefix = (Verb.PUT + " " + name + " ").getBytes(StandardCharsets.US_ASCII);
            prefixBytes = prefix.length;
            words = new long[(prefixBytes + Long.BYTES - 1) / Long.BYTES];
            ByteBuffer.allocate(words.length * Long.BYTES).put(0, prefix).asLongBuffer().get(words);
        }
        lastSeen = name;
    }

    /**
     * Returns the PUT to the repeated topic in {@code [start, end)}, or null if the bytes are
     * another request, or too few to compare.
     */
    Command.@Nullable Put parse(Buffer bytes, int start, int end) {
        int last = words.length - 1;
        if (last < 0 || end - start < words.length * Long.BYTES) {
            return null;
        }
        for (int i = 0; i < last; i++) {
            if (bytes.getLong(start + i * Long.BYTES) != words[i]) {
                return null;
            }
        }
        int payloadBits = Byte.SIZE * (words.length * Long.BYTES - prefixBytes);
        return (bytes.getLong(start + last * Long.BYTES) ^ words[last]) >>> payloadBits == 0
                ? new Command.Put(topic, bytes.slice(start + prefixBytes, end))
                : null;
    }
}
