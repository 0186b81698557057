package io.walrus.client;

import io.vertx.core.buffer.Buffer;

/**
 * An entry of a topic, together with its place.
 *
 * @param segment the number of the entry's segment, starting at 1
 * @param offset the entry's offset in the segment, starting at 0
 * @param nextOffset the offset at which to continue reading in the same segment
 * @param payload the entry's bytes, which must not be modified. The buffer may be a slice of a
 *     larger one, which stays in memory for as long as the slice is referenced.
 */
public record Entry(int segment, long offset, long nextOffset, Buffer payload) {

    @Override
    public String toString() {
        return "entry " + segment + ":" + offset + " (" + payload.length() + " bytes)";
    }
}
