package io.walrus.node.peer;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Stops requests to a node that does not answer in time. While it is open, one request at a time
 * tries the node, and no one waits for that one; a reply closes it. Any thread.
 */
final class CircuitBreaker {

    private final AtomicBoolean isTried = new AtomicBoolean();
    private volatile boolean isLate;

    boolean isLate() {
        return isLate;
    }

    /** A request has timed out. */
    void late() {
        isLate = true;
    }

    /** A reply came, of whatever kind. */
    void answered() {
        isLate = false;
    }

    /** Whether a request may be sent now; call {@link #ended} after each that was. */
    boolean mayAsk() {
        return !isLate || isTried.compareAndSet(false, true);
    }

    void ended() {
        isTried.set(false);
    }
}
