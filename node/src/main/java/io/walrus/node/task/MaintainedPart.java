package io.walrus.node.task;

import io.walrus.metadata.ViewChange;
import java.util.function.BiConsumer;

/**
 * A part of a node that has work which no request triggers. The wiring registers it once with
 * {@link Maintenance}, which calls the parts in the order of their registration. No method may
 * block.
 */
public interface MaintainedPart {

    /** How often a ticker runs while its work is pending. */
    enum Period {
        /** The lease sync interval, for work that requests wait for. */
        FAST,
        /** Half a second. */
        SLOW,
        /** The monitor interval. */
        MONITOR
    }

    /** Hands over the part's tickers, once. The caller starts and stops them. */
    default void addTickers(BiConsumer<Period, Ticker> tickers) {}

    /** Called once when the store and the metadata are open, before the first change. */
    default void onStart() {}

    /**
     * Follows the metadata. Changes arrive one at a time on any thread, concurrently with the
     * tickers.
     */
    default void onChange(ViewChange change) {}

    /** Checks a few topics that have not changed, in case the trigger of some work was lost. */
    default void onSweep(ViewChange topics) {
        onChange(topics);
    }

    /** Called on the scheduler's thread at each monitor interval after the start. */
    default void monitor() {}

    /** Ends the part's work. Its tickers have already stopped. */
    default void stop() {}
}
