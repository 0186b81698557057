package io.walrus.node.task;

import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Passes an {@link OutOfMemoryError} from the code that caught it to those who act on it.
 *
 * <p>The error can leave any work half done, so a node must not continue after it. The listeners
 * are static because all nodes in a JVM share its heap. Thread-safe; reporting allocates nothing.
 */
public final class OutOfMemory {

    private static final int CAUSES_MAX = 16;
    private static final int RESERVE_BYTES = 256 << 10;

    private static volatile List<Consumer<OutOfMemoryError>> listeners = List.of();

    /** Dropped at the first error, so that the listeners have some memory to work with. */
    @SuppressWarnings("UnusedVariable") // It only occupies memory.
    private static volatile byte @Nullable [] reserve;

    private OutOfMemory() {}

    /** Calls the listeners if the failure or one of its causes is an {@link OutOfMemoryError}. */
    public static void check(@Nullable Throwable failure) {
        Throwable cause = failure;
        for (int depth = 0; cause != null && depth < CAUSES_MAX; depth++) {
            if (cause instanceof OutOfMemoryError error) {
                reserve = null;
                List<Consumer<OutOfMemoryError>> current = listeners;
                for (int i = 0; i < current.size(); i++) {
                    current.get(i).accept(error);
                }
                return;
            }
            cause = cause.getCause();
        }
    }

    /** Adds a listener. It is called on the thread that caught the error, which may hold locks. */
    public static synchronized void addListener(Consumer<OutOfMemoryError> listener) {
        listeners = Stream.concat(listeners.stream(), Stream.of(listener)).toList();
        reserve = new byte[RESERVE_BYTES];
    }

    public static synchronized void removeListener(Consumer<OutOfMemoryError> listener) {
        listeners = listeners.stream().filter(other -> !other.equals(listener)).toList();
    }
}
