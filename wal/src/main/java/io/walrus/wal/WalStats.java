package io.walrus.wal;

/**
 * A snapshot of a log's state and counters. The counters start at zero when the log is opened.
 *
 * @param topics the current number of topics
 * @param entriesAppended the number of acknowledged entries, not counting deleted topics
 * @param bytesAppended the total size of their payloads
 * @param syncs the number of file syncs
 * @param syncNanos the total duration of those syncs, in nanoseconds
 * @param bytesOnDisk the current total size of the topic files, the journal, the tail files and the
 *     reserve, including preallocated space
 * @param failed whether a failure has stopped the log, so that it no longer acknowledges appends
 */
public record WalStats(
        int topics,
        long entriesAppended,
        long bytesAppended,
        long syncs,
        long syncNanos,
        long bytesOnDisk,
        boolean failed) {}
