package io.walrus.wal.file;

import io.walrus.wal.disk.Mappings;

/**
 * Keeps a log below the system's limit of mappings. From half of the limit on it asks for idle
 * files to be unmapped, and from three quarters on it allows no new mapping. Any thread.
 */
public final class MappingLimit {

    /** Unmapping syncs the whole log, so this part of the limit is requested between two runs. */
    private static final int PART_BETWEEN_RUNS = 8;

    /**
     * The JDK collects garbage and sleeps before it reports a failed mapping, so retries are rare.
     */
    private static final int REQUESTS_AFTER_REFUSAL = 1_024;

    private final Mappings mappings;
    private int requestsToDeny;

    private Runnable unmapSoon = () -> {};
    private int requestsUntilRun;
    private boolean isRunning;

    MappingLimit(Mappings mappings) {
        this.mappings = mappings;
    }

    /**
     * @param ask has idle files unmapped on another thread, and {@link #unmapped} called then
     */
    public synchronized void unmapBy(Runnable ask) {
        unmapSoon = ask;
        isRunning = false;
    }

    /** Whether one more file may be mapped. */
    synchronized boolean allowsAnother() {
        if (mappings.max() == 0) {
            return false;
        }
        if (requestsToDeny > 0) {
            requestsToDeny--;
            return false;
        }
        int count = mappings.count();
        if (requestsUntilRun > 0) {
            requestsUntilRun--;
        } else if (count >= mappings.max() / 2 && !isRunning) {
            isRunning = true;
            unmapSoon.run();
        }
        return count < mappings.budget();
    }

    /** The system has refused a mapping, so something else has used them up. */
    synchronized void refused() {
        requestsToDeny = REQUESTS_AFTER_REFUSAL;
        if (!isRunning) {
            isRunning = true;
            unmapSoon.run();
        }
    }

    /** Reports that the idle files have been unmapped. */
    public synchronized void unmapped() {
        requestsUntilRun = mappings.max() / PART_BETWEEN_RUNS;
        isRunning = false;
    }
}
