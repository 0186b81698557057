package io.walrus.node.adapter.kafka;

import io.walrus.node.task.Reservation;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.ApiKeys;

/** The bytes of one request, and the memory that is reserved for it. Thread-safe. */
final class Frame {

    private final ByteBuffer bytes;
    private final Reservation memory;

    Frame(ByteBuffer bytes, Reservation memory) {
        this.bytes = bytes;
        this.memory = memory;
    }

    /** Returns the request without its length. */
    ByteBuffer bytes() {
        return bytes.duplicate();
    }

    int length() {
        return bytes.limit();
    }

    boolean isFetch() {
        return bytes.getShort(0) == ApiKeys.FETCH.id;
    }

    boolean isProduce() {
        return bytes.getShort(0) == ApiKeys.PRODUCE.id;
    }

    /** The frame's own reservation, which also owns all that the request's handler reserves. */
    Reservation memory() {
        return memory;
    }
}
