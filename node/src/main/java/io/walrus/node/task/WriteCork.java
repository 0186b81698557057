package io.walrus.node.task;

import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Lets requests that arrive together share one write, as {@code TCP_CORK} does for a socket.
 * Otherwise, the first would start a write of its own, and the others would wait for it to end.
 *
 * <p>A cork affects only its own thread, and never outlasts the call that starts the requests.
 */
public final class WriteCork {
    private static final ThreadLocal<@Nullable Set<SerialTask>> DEFERRED = new ThreadLocal<>();

    private WriteCork() {}

    /** Runs work that does not block, and then starts the writes that it has requested. */
    public static void around(Runnable work) {
        Set<SerialTask> outer = DEFERRED.get();
        var deferred = new LinkedHashSet<SerialTask>();
        DEFERRED.set(deferred);
        try {
            work.run();
        } finally {
            DEFERRED.set(outer);
            deferred.forEach(WriteCork::request);
        }
    }

    /** Requests a write at once, or when this thread's cork is removed. */
    public static void request(SerialTask write) {
        Set<SerialTask> deferred = DEFERRED.get();
        if (deferred == null) {
            write.request();
        } else {
            deferred.add(write);
        }
    }
}
