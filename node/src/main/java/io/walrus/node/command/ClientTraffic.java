package io.walrus.node.command;

import java.util.function.LongPredicate;
import java.util.function.LongSupplier;

/**
 * Lets the warm-up wait while clients append, since both need the processors and the disk. One
 * thread.
 */
final class ClientTraffic {

    static final long PAUSE_MILLIS = 20;

    /** Fewer in a pause leave most of the time to the warm-up, and would not warm the node. */
    private static final long BUSY_ENTRIES_PER_PAUSE = 10;

    private final LongSupplier entries;
    private final Runnable pause;
    private long seen;

    /**
     * @param entries how many the real node has stored
     * @param pause waits for {@link #PAUSE_MILLIS}
     */
    ClientTraffic(LongSupplier entries, Runnable pause) {
        this.entries = entries;
        this.pause = pause;
    }

    /**
     * Waits until clients are slow; false once the warm-up is no longer wanted.
     *
     * @param isWanted is given the number of stored entries
     */
    boolean awaitQuiet(LongPredicate isWanted) {
        while (true) {
            long before = seen;
            seen = entries.getAsLong();
            if (!isWanted.test(seen)) {
                return false;
            }
            if (seen - before < BUSY_ENTRIES_PER_PAUSE) {
                return true;
            }
            pause.run();
        }
    }
}
