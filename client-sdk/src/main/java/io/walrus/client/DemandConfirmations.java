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
 * <p>No request follows the last entries of a subscription, so a normal end confirms them, unless
 * the subscriber has shown that they may still be in its queue.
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

    /** The thread that is in {@code onNext}. */
    private @Nullable Thread delivering;

    /** A request from outside {@code onNext} has confirmed an entry. */
    private boolean isAsynchronous;

    private boolean hasRequestedInCall;
    private boolean requestsInEveryCall = true;

    /** Two entries have arrived back to back, so a subscriber with a queue has had to use it. */
    private boolean hasSeenBurst;

    synchronized void beforeNext(Settlement entry) {
        unconfirmed.add(entry);
        delivered++;
        hasRequestedInCall = false;
        delivering = Thread.currentThread();
    }

    void afterNext(boolean isNextReady) {
        synchronized (this) {
            requestsInEveryCall &= hasRequestedInCall;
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
            hasRequestedInCall |= isInOnNext();
            isUnbounded |= amount >= UNBOUNDED;
            replaced += Math.min(amount, delivered - replaced);
            markProcessed(replaced - 1);
            isAsynchronous |= replaced > 1 && !isInOnNext();
        }
        confirmProcessed();
    }

    /**
     * An operator such as {@code take} cancels inside {@code onNext}. So does one that has failed,
     * which is why the current entry stays unconfirmed.
     */
    void onCancel() {
        synchronized (this) {
            if (isInOnNext() && !mayHaveQueued(delivered - 1)) {
                markProcessed(delivered - 1);
            }
            isCancelled = true;
        }
        confirmProcessed();
    }

    /** The subscriber has thrown, so nothing after this shows any progress. */
    synchronized void onFailure() {
        isCancelled = true;
    }

    /**
     * Whether the completion of the stream confirms all its entries. The answer can change after
     * the completion, because an operator still requests or cancels while it drains its queue.
     */
    synchronized boolean isConfirmedByCompletion() {
        return !isCancelled && !mayHaveQueued(delivered);
    }

    /** Whether any of the first {@code count} entries may be waiting in the subscriber. */
    private boolean mayHaveQueued(long count) {
        return isAsynchronous && replaced < count;
    }

    private boolean isInOnNext() {
        return Thread.currentThread().equals(delivering);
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
