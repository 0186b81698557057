package io.walrus.node.kafka;

import io.walrus.node.task.MemoryBudget;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.protocol.ApiKeys;

/** The bytes of one request, and the memory that is reserved for it. Thread-safe. */
final class Frame {

    private final ByteBuffer bytes;
    private final MemoryBudget budget;
    private final AtomicLong reservedBytes;

    Frame(ByteBuffer bytes, MemoryBudget budget, long reservedBytes) {
        this.bytes = bytes;
        this.budget = budget;
        this.reservedBytes = new AtomicLong(reservedBytes);
    }

    /** Returns the request without its length. */
    ByteBuffer bytes() {
        return bytes.duplicate();
    }

    int length() {
        return bytes.limit();
    }

    boolean isProduce() {
        return bytes.getShort(0) == ApiKeys.PRODUCE.id;
    }

    /** Changes the reservation, even beyond the budget's limit. */
    void reserveExactly(long wanted) {
        long more = wanted - reservedBytes.getAndSet(wanted);
        if (more > 0) {
            budget.reserve(more);
        } else if (more < 0) {
            budget.release(-more);
        }
    }

    void release() {
        reserveExactly(0);
    }
}
