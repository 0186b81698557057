package io.walrus.wal.stream;

import io.walrus.wal.WalException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/** Counts asynchronous appends that are not completed yet, and limits them. Any thread. */
public final class InFlightLimit {

    private final int appendsMax;
    private final long bytesMax;
    private final AtomicInteger appends = new AtomicInteger();
    private final AtomicLong bytes = new AtomicLong();

    public InFlightLimit(int appendsMax, long bytesMax) {
        this.appendsMax = appendsMax;
        this.bytesMax = bytesMax;
    }

    /**
     * One more, of so many bytes; one that is alone always fits.
     *
     * @throws WalException BUSY
     */
    void acquire(int frameBytes) {
        int countNow = appends.incrementAndGet();
        long bytesNow = bytes.addAndGet(frameBytes);
        if (countNow > appendsMax || bytesNow > bytesMax && countNow > 1) {
            release(frameBytes);
            throw new WalException(
                    WalException.Kind.BUSY,
                    ("too many appends in flight: the limit is %d appends and %d bytes. "
                                    + "Nothing was written. Retry when earlier appends have completed")
                            .formatted(appendsMax, bytesMax));
        }
    }

    /** An append is about to be completed, or was refused. */
    void release(int frameBytes) {
        appends.decrementAndGet();
        bytes.addAndGet(-frameBytes);
    }
}
