package io.walrus.client;

import io.walrus.client.StreamPublisher.Settlement;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Infers from a subscriber's demand which entries it has processed.
 *
 * <p>An operator requests as many entries as it has removed from its queue, so a request for n
 * <i>replaces</i> the n oldest entries. Some operators request just before they process the last of
 * these, which is therefore confirmed only when another one is replaced.
 *
 * <p>Two kinds of subscriber confirm an entry by returning from {@code onNext}: one with unbounded
 * demand, which gives no other sign, and one that has shown that it has no queue.
 *
 * <p>Thread-safe. The lock guards all fields, and is not held while an entry is confirmed.
 */
final class DemandConfirmations {

    /** Programs also use this value to mean "everything". */
    private static final long UNBOUNDED = Integer.MAX_VALUE;

    private final Deque<Settlement> unconfirmed = new ArrayDeque<>();

    // These count entries from the start of the subscription.
    private long delivered;
    private long replaced;
    private long processed;

    private boolean isUnbounded;
    private boolean isCancelled;

    /** The thread that is in {@code onNext}, until it requests more. */
    private @Nullable Thread delivering;

    private boolean requestsInEveryCall = true;

    /** Two entries have arrived back to back, so a subscriber with a queue has had to use it. */
    private boolean hasSeenBurst;

    synchronized void beforeNext(Settlement entry) {
        unconfirmed.add(entry);
        delivered++;
        delivering = Thread.currentThread();
    }

    void afterNext(boolean isNextReady) {
        synchronized (this) {
            requestsInEveryCall &= delivering == null;
            delivering = null;
            boolean isDone = isUnbounded || (requestsInEveryCall && hasSeenBurst);
            hasSeenBurst |= isNextReady;
            // Pausing at the limit would starve a subscriber that still has demand.
            markProcessed(isDone ? delivered : delivered - (TopicReader.UNCONFIRMED_MAX - 1));
        }
        confirmProcessed();
    }

    void onRequest(long amount) {
        synchronized (this) {
            if (Thread.currentThread().equals(delivering)) {
                delivering = null;
            }
            isUnbounded |= amount >= UNBOUNDED;
            replaced += Math.min(amount, delivered - replaced);
            markProcessed(replaced - 1);
        }
        confirmProcessed();
    }

    /** Operators report a failure by cancelling, so nothing after this shows any progress. */
    synchronized void onCancel() {
        isCancelled = true;
    }

    private void markProcessed(long count) {
        if (!isCancelled) {
            processed = Math.max(processed, count);
        }
    }

    private void confirmProcessed() {
        Settlement next;
        while ((next = nextProcessed()) != null) {
            next.settle(null);
        }
    }

    private synchronized @Nullable Settlement nextProcessed() {
        return delivered - unconfirmed.size() < processed ? unconfirmed.remove() : null;
    }
}
