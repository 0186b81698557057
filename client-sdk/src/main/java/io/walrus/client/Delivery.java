package io.walrus.client;

import io.vertx.core.Future;

/**
 * An entry from a publisher, which counts as processed only once the subscriber confirms it.
 *
 * <p>Confirm or reject every delivery, including those that you filter out. You may do so in any
 * order, on any thread, and after the subscription has ended. Only the first call has an effect.
 */
public interface Delivery<T> {

    /** Returns the entry. */
    T entry();

    /**
     * Marks the entry as processed. A group acknowledges it. A named cursor moves past it with the
     * next commit after all earlier entries of its partition have been confirmed too.
     *
     * <p>If the subscription has ended and its publisher has a new subscriber, the cursor belongs
     * to that subscriber, which receives the entry again.
     *
     * @return a future that completes when the group has stored the acknowledgement. With a cursor,
     *     it does not wait for the next automatic commit. If there will be none, because the
     *     subscription has ended or {@code commitMillis} is 0, this call commits, and the future
     *     waits for that.
     */
    Future<Void> confirm();

    /**
     * Marks the entry as failed. A group redelivers it after a worker's default delay, or makes it
     * a dead letter at the delivery limit or for a {@link DeadLetterException}, and the
     * subscription continues. A cursor cannot skip an entry, so any other subscription ends with
     * this failure.
     */
    Future<Void> reject(Throwable failure);
}
