package io.walrus.client;

import java.util.UUID;

/**
 * The producer id and sequence number of the next entries.
 *
 * <p>A segment takes a producer's entries without a gap, but begins with whichever comes first. So
 * the first is sent alone: once it is stored, a refused one makes the segment refuse all behind it.
 * On the client's event loop only.
 */
final class SequenceNumbers {

    private long producer = drawn();
    private long nextSequence;
    private int storedCount;

    /** The appends that the previous producer id stored, or 0 if it lost a reply. */
    private int earlierCount;

    private long refusedSequence = Long.MAX_VALUE;

    private static long drawn() {
        return UUID.randomUUID().getLeastSignificantBits() & Long.MAX_VALUE;
    }

    /** Starts with a new producer id, since no server expects the failed numbers any more. */
    void restart(boolean hasLostReplies) {
        if (hasLostReplies) {
            earlierCount = 0;
        } else if (storedCount > 0) {
            earlierCount = storedCount;
        }
        producer = drawn();
        nextSequence = 0;
        storedCount = 0;
        refusedSequence = Long.MAX_VALUE;
    }

    /**
     * How many may be in flight: one at first, twice as many with each round trip. So few have to
     * be looked for when a connection that loses replies loses the next ones too. After a rollover,
     * it returns to the earlier number in one round trip.
     */
    int inFlightMax() {
        return storedCount == 0 ? 1 : 1 + Math.max(storedCount, earlierCount);
    }

    void stored(PendingAppend.Numbers append) {
        if (append.producer() == producer && storedCount < Integer.MAX_VALUE - 1) {
            storedCount++;
        }
    }

    /** It did not reach the segment, and does not come again under this number. */
    void refused(PendingAppend.Numbers append) {
        if (append.producer() == producer) {
            refusedSequence = Math.min(refusedSequence, append.sequence());
        }
    }

    /** Gives the numbers of the last append, which can never be stored, to the next one. */
    void reuse(PendingAppend.Numbers append) {
        if (append.producer() == producer) {
            nextSequence = append.sequence();
        }
    }

    /** Whether one before it was refused, so that no try of this one can ever be stored. */
    boolean isBehindRefused(PendingAppend.Numbers append) {
        return append.producer() == producer && append.sequence() > refusedSequence;
    }

    void number(PendingAppend append, int segment) {
        append.number(segment, producer, nextSequence);
        nextSequence += append.entries.size();
    }
}
