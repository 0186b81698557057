package io.walrus.wal;

import java.time.Duration;

/**
 * Determines when the log syncs appended data to disk, and therefore what an acknowledged append
 * guarantees. The default is {@link #every} with an interval of 200 ms.
 *
 * <p>Under every policy, an acknowledged append survives a process crash, including {@code kill
 * -9}, because the operating system already has the data. The policies differ in what a power cut
 * or an operating system crash can lose.
 */
public sealed interface FsyncPolicy {

    /**
     * Returns the policy that makes each append durable before acknowledging it, so a power cut
     * loses no acknowledged entry. Concurrent appends share one sync (group commit).
     */
    static FsyncPolicy each() {
        return new Each();
    }

    /**
     * Returns the policy that syncs in the background at a fixed interval. Appends do not wait for
     * the sync. A power cut can lose the appends of the last interval, plus those made during one
     * sync.
     *
     * @param interval the time between syncs, from 1 ms to 365 days
     * @throws IllegalArgumentException if the interval is out of range
     */
    static FsyncPolicy every(Duration interval) {
        return new Every(interval);
    }

    /**
     * Returns the policy that syncs only when an append arrives and the window has elapsed since
     * the last sync. That append waits for the sync, which also covers all earlier appends.
     *
     * <p>A power cut can lose one window of appends. There is no periodic sync, so if appends stop,
     * the last ones can stay unsynced until you call {@link Wal#sync()}, seal the topic or close
     * the log.
     *
     * @param window the time after a sync during which appends do not wait, from 1 ms to 365 days
     * @throws IllegalArgumentException if the window is out of range
     */
    static FsyncPolicy window(Duration window) {
        return new Window(window);
    }

    /**
     * Returns the policy that leaves it to you to sync. A power cut can lose everything that was
     * appended since you last called {@link Wal#sync()}, sealed the topic or closed the log.
     */
    static FsyncPolicy none() {
        return new None();
    }

    /** The policy that {@link #each()} returns. */
    record Each() implements FsyncPolicy {}

    /**
     * The policy that {@link #every(Duration)} returns.
     *
     * @param interval the time between syncs
     */
    record Every(Duration interval) implements FsyncPolicy {
        /**
         * Creates the policy.
         *
         * @throws IllegalArgumentException if the interval is not between 1 ms and 365 days
         */
        public Every {
            requireUsable(interval);
        }
    }

    /**
     * The policy that {@link #window(Duration)} returns.
     *
     * @param window the time after a sync during which appends do not wait
     */
    record Window(Duration window) implements FsyncPolicy {
        /**
         * Creates the policy.
         *
         * @throws IllegalArgumentException if the window is not between 1 ms and 365 days
         */
        public Window {
            requireUsable(window);
        }
    }

    /** The policy that {@link #none()} returns. */
    record None() implements FsyncPolicy {}

    private static void requireUsable(Duration duration) {
        if (duration.compareTo(Duration.ofMillis(1)) < 0
                || duration.compareTo(Duration.ofDays(365)) > 0) {
            throw new IllegalArgumentException(
                    "the fsync interval must be between 1 ms and 365 days, got " + duration);
        }
    }
}
