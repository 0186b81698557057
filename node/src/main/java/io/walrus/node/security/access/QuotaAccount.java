package io.walrus.node.security.access;

import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One connection's use of a quota. It gets a turn by paying an advance, starts a request, and
 * settles the difference once the size is known. Thread-safe, under the lock of {@link Quotas}.
 */
public final class QuotaAccount {
    /** Short replies keep the pauses between them far below any timeout. */
    private static final int READS_PER_SECOND = 8;

    /** A user without credit gets still shorter replies, which delay other users less. */
    private static final int THROTTLED_READS_PER_SECOND = 50;

    private static final int READ_BYTES_MIN = 1 << 10;

    /** The advance for a connection's first read is this fraction of a full reply. */
    private static final int FIRST_READ_DIVISOR = 16;

    private final Quotas quotas;
    private final Supplier<Quotas.Key> key;
    private final Runnable onTurn;
    private volatile Quotas.@Nullable Bucket awaited;
    private Quotas.@Nullable Key payer;
    private volatile boolean hasTurn;
    private long advanceBytes;
    private long countedNanos;

    /** The size of the latest request or reply, or -1 before the first. */
    private volatile long lastBytes = -1;

    QuotaAccount(Quotas quotas, Supplier<Quotas.Key> key, Runnable onTurn) {
        this.quotas = quotas;
        this.key = key;
        this.onTurn = onTurn;
        this.countedNanos = quotas.nanoTime();
    }

    public boolean isLimited() {
        return !quotas.isEmpty() && quotas.rateOf(key.get()) != Quotas.UNLIMITED;
    }

    public boolean isWaiting() {
        return awaited != null;
    }

    /** Returns whether a request may start, and keeps doing so until {@link #endTurn}. */
    public boolean tryTurn(long expectedBytes) {
        if (!isLimited()) {
            return true;
        }
        synchronized (quotas) {
            Quotas.Bucket bucket = bucket();
            if (!hasTurn && awaited == null) {
                if (bucket.takeOrWait(this, expectedBytes)) {
                    grant(expectedBytes);
                } else {
                    awaited = bucket;
                    startCounting();
                }
            }
            return hasTurn;
        }
    }

    /** Expects replies like the previous one, so that polls of an idle topic cost nothing. */
    public boolean tryReadTurn(int reads) {
        long bytes = lastBytes < 0 ? readBytesMax() / FIRST_READ_DIVISOR : lastBytes;
        return tryTurn(Math.min(readBytesMax(), reads * bytes));
    }

    /** Gives the account its turn, and returns what wakes its connection. */
    Runnable grant(long paidBytes) {
        awaited = null;
        hasTurn = true;
        advanceBytes += paidBytes;
        return onTurn;
    }

    public void endTurn() {
        hasTurn = false;
    }

    /** Charges the actual size of a request or reply, less the advance. */
    public void settle(long bytes) {
        if (isLimited()) {
            synchronized (quotas) {
                Quotas.Bucket bucket = bucket();
                bucket.throttle.charge(bytes - advanceBytes);
                advanceBytes = 0;
                lastBytes = bytes;
            }
        }
    }

    /** Returns the byte limit for one read. */
    public int readBytesMax() {
        long rate = quotas.rateOf(key.get());
        long bytes =
                Math.min(
                        rate / READS_PER_SECOND,
                        Math.max(rate / THROTTLED_READS_PER_SECOND, creditBytes()));
        return (int) Math.min(Integer.MAX_VALUE, Math.max(READ_BYTES_MIN, bytes));
    }

    /** Returns how many pipelined reads are likely to fit into one turn. */
    public int readsMax() {
        long bytes = lastBytes;
        return bytes <= 0 ? 1 : (int) Math.max(1, readBytesMax() / bytes);
    }

    /** Returns the bytes that could pass now without a pause, or a negative number. */
    public long creditBytes() {
        return isLimited()
                ? (long) (-waitNanos() / 1e9 * quotas.rateOf(key.get()))
                : Long.MAX_VALUE;
    }

    /** Returns how long a new request would have to wait. */
    public long waitMillis() {
        return isLimited() ? TimeUnit.NANOSECONDS.toMillis(Math.max(0, waitNanos())) : 0;
    }

    private long waitNanos() {
        synchronized (quotas) {
            return bucket().waitNanos();
        }
    }

    /** Counts a pause that the client has been asked to make. Overlapping pauses count once. */
    public void countPause(long millis) {
        synchronized (quotas) {
            startCounting();
            countUntil(quotas.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis));
        }
    }

    private void startCounting() {
        countedNanos += Math.max(0, quotas.nanoTime() - countedNanos);
    }

    void countUntil(long endNanos) {
        if (endNanos - countedNanos > 0) {
            quotas.countThrottled(endNanos - countedNanos);
            countedNanos = endNanos;
        }
    }

    /** Gives up its place in line. */
    public void cancel() {
        if (isWaiting()) {
            synchronized (quotas) {
                Quotas.Bucket bucket = awaited;
                if (bucket != null) {
                    bucket.leave(this);
                    awaited = null;
                }
            }
        }
    }

    /** A turn or an advance does not carry over to another login. */
    private Quotas.Bucket bucket() {
        Quotas.Key current = key.get();
        if (!current.equals(payer)) {
            cancel();
            payer = current;
            hasTurn = false;
            advanceBytes = 0;
        }
        return quotas.bucketOf(current);
    }
}
