package io.walrus.wal.engine;

import io.walrus.wal.file.StreamFile;
import io.walrus.wal.stream.LogClock;
import io.walrus.wal.stream.Stream;
import io.walrus.wal.stream.TimestampSearch;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.WeakHashMap;

/**
 * Finds the entries that have exceeded a topic's age limit. Runs on the flusher.
 *
 * <p>The entries of a file are no younger than the date of the next file, or than the last append.
 * A date in the future was written by a wrong clock, so the next plausible date is used instead.
 */
final class AgeLimit {

    private static final long UNKNOWN = Long.MAX_VALUE;

    private final LogClock clock;

    /** The streams whose last append has no usable date in memory. */
    private final Map<Stream, LastAppend> lastAppends = new WeakHashMap<>();

    /**
     * @param endOffset the end of the stream for which this holds
     * @param millis the timestamp of the last entry, or {@code UNKNOWN}
     * @param seenMillis when this end was first seen, which was certainly after the append
     */
    private record LastAppend(long endOffset, long millis, long seenMillis) {}

    AgeLimit(LogClock clock) {
        this.clock = clock;
    }

    /** Returns the first offset of the oldest file that may hold a young entry, or the end. */
    long keepFrom(Stream stream, Duration age) {
        // The end is read first, so that the files and dates cover every entry before it.
        long end = stream.visibleEnd();
        StreamFile[] files = stream.chain().files();
        if (files.length == 0 || end == stream.startOffset()) {
            return end;
        }
        long keepFrom = clock.hasRunFor(age) ? end : Math.min(end, stream.firstDatedOffset());
        long newestMillis = lastAppendMillis(stream, end, files[files.length - 1], age);
        for (int at = files.length - 1; at >= 0; at--) {
            if (!clock.isOlder(newestMillis, age)) {
                keepFrom = Math.min(keepFrom, files[at].firstOffset());
            }
            long createdMillis = createdMillis(files[at]);
            if (!clock.isFuture(createdMillis)) {
                newestMillis = createdMillis;
            }
        }
        return keepFrom;
    }

    /** Returns whether a file was created at least that long ago, as far as can be told. */
    boolean spans(StreamFile file, Duration age) {
        return !isYoung(createdMillis(file), age);
    }

    private long lastAppendMillis(Stream stream, long end, StreamFile last, Duration age) {
        long millis = stream.lastAppendMillis();
        if (millis > 0 && !clock.isFuture(millis)) {
            return millis;
        }
        if (millis == 0 && isYoung(createdMillis(last), age)) {
            // The file need not be read yet, since its entries are even younger.
            return createdMillis(last);
        }
        LastAppend known = lastAppends.get(stream);
        if (known == null || known.endOffset() != end || clock.isFuture(known.seenMillis())) {
            known =
                    new LastAppend(
                            end,
                            millis == 0 ? readLastTimestamp(stream) : millis,
                            clock.nowMillis());
            lastAppends.put(stream, known);
        }
        return clock.isFuture(known.millis()) ? known.seenMillis() : known.millis();
    }

    private static long readLastTimestamp(Stream stream) {
        try {
            return TimestampSearch.lastTimestampMillis(stream).orElse(UNKNOWN);
        } catch (IOException unreadable) {
            return UNKNOWN;
        }
    }

    private boolean isYoung(long millis, Duration age) {
        return !clock.isFuture(millis) && !clock.isOlder(millis, age);
    }

    private static long createdMillis(StreamFile file) {
        return file.header() == null ? UNKNOWN : file.header().createdMillis();
    }
}
