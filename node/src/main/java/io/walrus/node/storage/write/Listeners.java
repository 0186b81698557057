package io.walrus.node.storage.write;

import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.OutOfMemory;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Calls the listeners of one segment. A listener that throws, such as for lack of memory, does not
 * affect the others; the first failure of each segment is logged.
 *
 * <p>Any thread.
 */
final class Listeners {

    private static final System.Logger LOG = System.getLogger(Listeners.class.getName());

    private final StoredSegment segment;
    private final AtomicBoolean hasThrown = new AtomicBoolean();

    Listeners(StoredSegment segment) {
        this.segment = segment;
    }

    void call(Runnable listener) {
        try {
            listener.run();
        } catch (RuntimeException | Error thrown) {
            threw(thrown);
        }
    }

    /** Never throws itself. */
    void threw(Throwable thrown) {
        OutOfMemory.check(thrown);
        if (!hasThrown.compareAndSet(false, true)) {
            return;
        }
        try {
            LOG.log(
                    System.Logger.Level.ERROR,
                    "a listener on " + segment + " threw an exception; the segment is not affected",
                    thrown);
        } catch (OutOfMemoryError notEvenForThis) {
            // The memory is needed elsewhere.
        }
    }
}
