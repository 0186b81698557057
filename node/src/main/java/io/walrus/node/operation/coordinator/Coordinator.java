package io.walrus.node.operation.coordinator;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.task.Limits.Usages;
import java.util.List;

/**
 * Serves requests from a loaded state for one term, and writes each change to the term's {@link
 * StateLog}. The runtime calls these methods on any thread, and none may block.
 */
public interface Coordinator {

    /** The result of {@link #tick} if only a change can cause more work. */
    long IDLE = Long.MAX_VALUE;

    /**
     * Returns the records with which the term's segment begins. It is called once, before any
     * request. A coordinator without a state may return none, and use {@link StateLog#addSnapshot}
     * later.
     */
    List<Buffer> snapshot();

    /**
     * Does the work that no request triggers. It runs shortly after each write, each change of the
     * topic's metadata and each {@link Terms#wake}.
     *
     * @return the milliseconds until it should run again, or {@link #IDLE}
     */
    long tick();

    /** Returns whether the term should end although its log is neither broken nor long. */
    boolean wantsRollover();

    /** Returns the approximate size of the state on the heap. */
    long stateBytes();

    /** Adds the use of its limits, if it has any. */
    default void measure(Usages usages) {}

    /**
     * Returns how long the term should last even if its log is long, so that the timeouts which
     * every term starts again can expire.
     */
    default long termMillisMin() {
        return 0;
    }
}
