package io.walrus.node.storage.keys;

import org.jspecify.annotations.Nullable;

/**
 * Stands for the postings of all committed records in the topic offsets {@code [base, end)}. Its
 * {@link PartitionRuns} guards the mutable fields.
 */
final class KeyRun {
    final long base;
    final long end;
    final int postingCount;

    /** Null if the postings are only in the cache. */
    final @Nullable String stream;

    /** What it would take to scan the range again. Only a run in the cache needs it. */
    long scannedBytes;

    /**
     * The segment that was open when the range was read, or 0 once the range is known to be sealed.
     * Until then, a loss can shorten the segment, and other records can get these offsets.
     */
    int openSegment;

    /** Whether the stream is sealed, which lets it outlive a restart. */
    boolean isSealed;

    /** Whether a {@link RunMerge} is reading it. */
    boolean isMerging;

    KeyRun(long base, long end, int postingCount, @Nullable String stream, int openSegment) {
        this.base = base;
        this.end = end;
        this.postingCount = postingCount;
        this.stream = stream;
        this.openSegment = openSegment;
    }

    boolean isStored() {
        return stream != null;
    }

    /** Whether one run could replace this one and the other. */
    boolean isContinuedBy(KeyRun next) {
        return end == next.base && openSegment == next.openSegment;
    }
}
