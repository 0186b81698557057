package io.walrus.client;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.TopicName;

/**
 * The arguments of a read by key.
 *
 * @param fromOffset as the caller has passed it. If it is negative, the read accepts gaps, and
 *     continues from the position that {@link #pageOf} has negated
 */
record KeyQuery(String topic, Buffer key, long fromOffset, boolean isPaged) {

    /** A page ends with the reply that reaches this much memory. */
    static final long PAGE_BYTES = 4 << 20;

    /** Throws if an argument is invalid. */
    KeyQuery {
        KeyRead.firstRequest(topic, key, isPaged && fromOffset < 0 ? 0 : fromOffset);
        if (fromOffset < KeyHistory.REMAINING && KeyOffset.decode(-fromOffset).partitions() == 0) {
            throw new IllegalArgumentException(
                    "fromOffset must be 0, KeyHistory.REMAINING or the nextOffset of an earlier read, got "
                            + fromOffset);
        }
    }

    boolean acceptsGaps() {
        return fromOffset < 0;
    }

    long pageBytes() {
        return isPaged ? PAGE_BYTES : KeyRead.NO_END;
    }

    KeyOffset position() {
        if (fromOffset < 0) {
            return fromOffset == KeyHistory.REMAINING
                    ? KeyOffset.START
                    : KeyOffset.decode(-fromOffset);
        }
        return TopicName.hasPartition(topic)
                ? new KeyOffset(fromOffset, 0)
                : KeyOffset.decode(fromOffset);
    }

    /** Returns the query that continues after a result of this one. */
    KeyQuery after(KeyLoad.Result result) {
        if (result.next().equals(KeyOffset.START)) {
            return this;
        }
        return new KeyQuery(
                topic, key, acceptsGaps() ? -result.next().encode() : offsetAfter(result), isPaged);
    }

    /** The offset of a page names its partition, so that it stays valid if the topic grows. */
    long offsetAfter(KeyLoad.Result result) {
        return isPaged && !TopicName.hasPartition(topic)
                ? result.next().encode()
                : result.nextOffset();
    }

    KeyHistoryPage<Entry> pageOf(KeyLoad.Result result) {
        boolean isLast = result.stop() != KeyLoad.Stop.PAGE_FULL;
        return new KeyHistoryPage<>(
                result.entries(),
                isLast ? offsetAfter(result) : after(result).fromOffset(),
                isLast);
    }
}
