package io.walrus.wal;

/**
 * Determines when a consuming read, such as {@link Wal#readNext}, stores the topic's cursor, and
 * therefore which entries are redelivered after a crash. A stored cursor is as durable as the
 * {@link FsyncPolicy} requires.
 *
 * <p>In both modes, {@code readNext} and {@code readBatch} may store the cursor before your code
 * has processed the entries. To process every entry at least once, peek or use {@link Wal#readAt},
 * and call {@link Wal#commit} afterwards.
 */
public sealed interface ReadConsistency {

    /**
     * Returns the default mode, which stores the cursor before it returns an entry. No entry is
     * redelivered after a process crash. After a power cut, that holds only under {@link
     * FsyncPolicy#each()}.
     */
    static ReadConsistency atMostOnce() {
        return new StrictlyAtOnce();
    }

    /** Returns {@link #atMostOnce()}. This is the name that the first release used. */
    static ReadConsistency strictlyAtOnce() {
        return atMostOnce();
    }

    /**
     * Returns the mode that stores the cursor after every {@code persistEvery} entries, and when
     * the log is closed. After a process crash, up to that many entries are redelivered. The stored
     * cursor never passes an entry that has not been read.
     *
     * @throws IllegalArgumentException if {@code persistEvery} is less than 1
     */
    static ReadConsistency atLeastOnce(int persistEvery) {
        return new AtLeastOnce(persistEvery);
    }

    /** The mode that {@link #atMostOnce()} returns. */
    record StrictlyAtOnce() implements ReadConsistency {}

    /**
     * The mode that {@link #atLeastOnce(int)} returns.
     *
     * @param persistEvery the number of consumed entries after which the cursor is stored
     */
    record AtLeastOnce(int persistEvery) implements ReadConsistency {
        /**
         * Creates the mode.
         *
         * @throws IllegalArgumentException if {@code persistEvery} is less than 1
         */
        public AtLeastOnce {
            if (persistEvery < 1) {
                throw new IllegalArgumentException(
                        "persistEvery must be at least 1, got " + persistEvery);
            }
        }
    }
}
