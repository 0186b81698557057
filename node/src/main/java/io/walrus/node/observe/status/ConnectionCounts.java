package io.walrus.node.observe.status;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the connections of one port: open, refused above the limit, closed for being too slow.
 *
 * <p>Any thread may count and read; counting takes no lock.
 */
public final class ConnectionCounts {

    private final AtomicInteger open = new AtomicInteger();
    private final LongAdder refused = new LongAdder();
    private final LongAdder late = new LongAdder();
    private final LongAdder throttledNanos = new LongAdder();

    /** A connection was opened. */
    public void opened() {
        open.incrementAndGet();
    }

    /** A connection was closed. */
    public void closed() {
        open.decrementAndGet();
    }

    /** A connection was refused because of the limit. */
    public void refused() {
        refused.increment();
    }

    /** A connection was closed because it took too long. */
    public void late() {
        late.increment();
    }

    /** Open connections, including those that are being refused. */
    public int open() {
        return open.get();
    }

    /** A quota has paused a connection for this long. */
    public void throttled(long nanos) {
        throttledNanos.add(nanos);
    }

    public long throttledNanos() {
        return throttledNanos.sum();
    }

    public long refusals() {
        return refused.sum();
    }

    public long lateOnes() {
        return late.sum();
    }
}
