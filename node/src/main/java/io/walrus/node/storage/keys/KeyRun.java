package io.walrus.node.storage.keys;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Stands for the postings of all committed records in the topic offsets {@code [base, end)}. Its
 * {@link PartitionRuns} guards the mutable fields.
 */
final class KeyRun {
    final long base;
    final long end;
    final int count;

    /** Null if the run is in memory. */
    final @Nullable RunPages pages;

    /** Null if the run is stored. */
    final @Nullable Postings postings;

    /** What it would take to scan the range again. Only a run in memory needs it. */
    long scannedBytes;

    /** Whether it is in memory and should be stored. */
    boolean isFull;

    /**
     * The segment that was open when the range was read, or 0 once the range is known to be sealed.
     * Until then, a loss can shorten the segment, and other records can get these offsets.
     */
    int openSegment;

    /** Whether the stream is sealed, which lets it outlive a restart. */
    boolean isSealed;

    /** Whether a {@link RunMerge} is reading it. */
    boolean isMerging;

    /** Creates a run in memory. */
    KeyRun(long base, long end, Postings postings, int openSegment) {
        this.base = base;
        this.end = end;
        this.count = postings.size();
        this.pages = null;
        this.postings = postings;
        this.openSegment = openSegment;
    }

    /** Creates a stored run. */
    KeyRun(long base, long end, int count, RunPages pages) {
        this.base = base;
        this.end = end;
        this.count = count;
        this.pages = pages;
        this.postings = null;
    }

    static int countOf(List<KeyRun> runs) {
        return runs.stream().mapToInt(run -> run.count).sum();
    }

    long bytes() {
        return (long) Long.BYTES * count;
    }

    boolean isStored() {
        return pages != null;
    }

    boolean hasCopies() {
        return pages != null && pages.hasCopies();
    }

    /** Whether one run could replace this one and the other. */
    boolean isContinuedBy(KeyRun next) {
        return end == next.base && openSegment == next.openSegment;
    }
}
